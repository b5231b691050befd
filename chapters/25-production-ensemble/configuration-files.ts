/**
 * Persists the membership in files next to zoo.cfg:
 *
 *     zoo.cfg                       names the current file: dynamicConfigFile=/etc/zoo.cfg.dynamic.100000005
 *     zoo.cfg.dynamic.100000005     the committed configuration, with its version as the suffix
 *     zoo.cfg.dynamic.next          the last proposed configuration, including its version
 *     zoo.cfg.bak                   the original zoo.cfg, which still had the server lines
 *
 * Each file is replaced atomically, and zoo.cfg last. After a power loss at any point, zoo.cfg therefore names a file
 * that exists, and `.next` holds any later configuration that may have been committed.
 *
 * A member must not block on the disk, so the files are written in the background, in order. That still satisfies
 * `ConfigurationStore`, because the queue is a write barrier for the log and the snapshots: until it is empty, this
 * server persists no transaction and so acknowledges none. A power loss can only undo a configuration that it has not
 * acknowledged.
 *
 * @apache server.quorum.QuorumPeerConfig#writeDynamicConfig, server.quorum.QuorumPeerConfig#editStaticConfig
 */

import { Buffer } from 'node:buffer';
import { PropertiesEditor } from 'properties-file/editor';
import { type Address, type Disk, DiskError, type Log } from '#00-introduction/world.js';
import { hex } from '#06-network-protocol/ids.js';
import { decodeConfigFile } from '#07-standalone-startup/config/config-entries.js';
import { escapeProperty } from '#07-standalone-startup/config/properties-writer.js';
import { isQuorumKey } from '#14-leader-election/quorum-config.js';
import type { QuorumVerifier } from '#14-leader-election/quorum-verifier.js';
import type { ServerId } from '#14-leader-election/server-id.js';
import type { ConfigurationStore } from '#25-production-ensemble/membership.js';
import type { WriteBarrier } from '#32-storage/txn-log.js';
import { probeReplacement, replaceFileAsync } from '#runtime/atomic-file.js';
import { ignoreMissingFile } from '#runtime/missing-file.js';
import { isWildcard } from '#runtime/network-error.js';

/** The file that holds a configuration that was proposed but is not known to be committed. */
export const nextConfigPath = (zooCfg: string): string => `${zooCfg}.dynamic.next`;

export interface ConfigurationOwner {
  readonly id: ServerId;
  /** An absolute path. */
  readonly zooCfg: string;
  /** The committed configuration that is currently on disk. */
  readonly committed: QuorumVerifier;
  /** The client address, used if the server line has none; null if the server accepts only TLS clients. */
  readonly clientAddress: Address | null;
  /** Called when a configuration cannot be written. Nothing is written after that. */
  readonly onFailure: (error: unknown) => void;
}

/** A store whose writes complete after its calls have returned. */
export interface QueuedConfigurationStore extends ConfigurationStore, WriteBarrier {
  /** @returns why a configuration could not be written now; null if it could */
  probe(): Promise<DiskError | null>;
}

export class ConfigurationFiles implements QueuedConfigurationStore {
  pending: Promise<void> | null = null;
  private readonly disk: Disk;
  private readonly log: Log;
  private readonly owner: ConfigurationOwner;
  /** The last configuration that was written to disk. */
  private lastSaved: QuorumVerifier;
  /** Whether this server has ever been a member of a committed configuration. */
  private isMember: boolean;

  constructor({ disk, log }: { readonly disk: Disk; readonly log: Log }, owner: ConfigurationOwner) {
    this.disk = disk;
    this.log = log;
    this.owner = owner;
    this.lastSaved = owner.committed;
    this.isMember = owner.committed.version > 0n;
  }

  saveProposed(configuration: QuorumVerifier): void {
    this.enqueueSave(configuration, () => this.write(nextConfigPath(this.owner.zooCfg), linesOf(configuration)));
  }

  saveCommitted(configuration: QuorumVerifier): void {
    this.enqueueSave(configuration, async () => {
      const dynamic = `${this.owner.zooCfg}.dynamic.${hex(configuration.version)}`;
      await this.write(
        dynamic,
        linesOf(configuration).filter((line) => !line.startsWith('version=')),
      );
      await this.editStaticConfig(dynamic, configuration);
      await this.removeNextConfig(configuration);
      this.isMember = true;
    });
  }

  probe(): Promise<DiskError | null> {
    return this.enqueue(async () => {
      try {
        await probeReplacement(this.disk, nextConfigPath(this.owner.zooCfg), encodeLatin1(this.lastSaved.toText()));
        return null;
      } catch (error) {
        if (!(error instanceof DiskError)) throw error;
        return error;
      }
    });
  }

  private enqueueSave(configuration: QuorumVerifier, write: () => Promise<void>): void {
    void this.enqueue(async () => {
      // A new server receives the configuration before it is added. It could not restart from a configuration that
      // omits it.
      if (!this.isMember && !configuration.allMembers.has(this.owner.id)) return;
      try {
        await write();
        this.lastSaved = configuration;
      } catch (error) {
        if (!(error instanceof DiskError) || !configuration.equals(this.lastSaved)) throw error;
        this.log.warn(
          'cannot write the dynamic configuration file; continuing because the membership is unchanged',
          error,
        );
      }
    });
  }

  /** After a task has failed, `pending` stays rejected and no later task runs. */
  private enqueue<T>(task: () => Promise<T>): Promise<T> {
    const result = this.pending ? this.pending.then(task) : task();
    const pending = result.then(() => {
      if (this.pending === pending) this.pending = null;
    });
    pending.catch(this.owner.onFailure);
    this.pending = pending;
    return result;
  }

  private write(path: string, lines: readonly string[]): Promise<void> {
    return replaceFileAsync(this.disk, path, encodeLatin1(lines.map((line) => `${line}\n`).join('')));
  }

  private async editStaticConfig(dynamic: string, configuration: QuorumVerifier): Promise<void> {
    const { id, zooCfg, clientAddress } = this.owner;
    const bytes = await this.disk.readFileAsync(zooCfg);
    const editor = new PropertiesEditor(decodeConfigFile(bytes));
    const keys = new Set(editor.getProperties().map(({ key }) => key));
    if (!keys.has('dynamicConfigFile')) await replaceFileAsync(this.disk, `${zooCfg}.bak`, bytes, zooCfg);
    const isInServerLine = configuration.allMembers.get(id)?.clientAddress != null;
    for (const key of keys) {
      const isMembershipKey = isQuorumKey(key) || key === 'peerType' || key === 'dynamicConfigFile';
      const isClientKey = key === 'clientPort' || key === 'clientPortAddress';
      if (!isMembershipKey && !(isClientKey && isInServerLine)) continue;
      // Each call deletes the last line with this key. Comments are preserved.
      while (editor.delete(key, { deleteLeadingNodes: false }));
    }
    const lines = [`dynamicConfigFile=${escapeProperty(dynamic)}`, ''];
    if (!isInServerLine && clientAddress !== null && !keys.has('clientPort')) {
      if (!isWildcard(clientAddress.host)) lines.unshift(`clientPortAddress=${clientAddress.host}`);
      lines.unshift(`clientPort=${clientAddress.port}`);
    }
    await replaceFileAsync(this.disk, zooCfg, encodeLatin1([editor.format().trimEnd(), ...lines].join('\n')), zooCfg);
  }

  /** Removes the `.next` file if its configuration has been committed or superseded. */
  private async removeNextConfig({ version }: QuorumVerifier): Promise<void> {
    const path = nextConfigPath(this.owner.zooCfg);
    try {
      const text = decodeConfigFile(await this.disk.readFileAsync(path));
      const [, proposed = '0'] = /^version=([\da-f]+)$/m.exec(text) ?? [];
      if (BigInt(`0x${proposed}`) <= version) await this.disk.removeAsync(path);
    } catch (error) {
      ignoreMissingFile(error);
    }
  }
}

const linesOf = (configuration: QuorumVerifier): string[] => configuration.toText().trimEnd().split('\n');

/** Encodes text as a Java properties file does, with Unicode escapes for characters outside Latin-1. */
const encodeLatin1 = (text: string): Buffer =>
  Buffer.from(
    text.replace(/[^\0-\xff]/g, (character) => `\\u${character.charCodeAt(0).toString(16).padStart(4, '0')}`),
    'latin1',
  );
