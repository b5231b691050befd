/**
 * The files in which a server keeps who is in its ensemble, beside its zoo.cfg:
 *
 *     zoo.cfg                       names the file that counts: dynamicConfigFile=/etc/zoo.cfg.dynamic.100000005
 *     zoo.cfg.dynamic.100000005     the servers, by the version at the end of the name
 *     zoo.cfg.dynamic.next          what was proposed last, with its version in it
 *     zoo.cfg.bak                   zoo.cfg as it was when the servers still stood in it
 *
 * Each file is replaced as a whole, and zoo.cfg last. So whenever the power fails, zoo.cfg names a file that is there, and
 * what may have been agreed to since is in `.next`.
 *
 * A member must not block on the disk, so the files are written in the background, in order. That still satisfies
 * `ConfigurationStore`, because the queue is a write barrier for the log and the snapshots: until it is empty, this server
 * persists no transaction and so acknowledges none. A power cut can only undo a configuration that it has not vouched for.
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

/** Where a configuration is that was proposed, and not known to be agreed to when the server went down. */
export const nextConfigPath = (zooCfg: string): string => `${zooCfg}.dynamic.next`;

export interface ConfigurationOwner {
  readonly id: ServerId;
  /** An absolute path. */
  readonly zooCfg: string;
  /** What the files say now. */
  readonly committed: QuorumVerifier;
  /** Where its clients connect, unless its server line says it; null: with TLS only. */
  readonly clientAddress: Address | null;
  /** Called when a configuration can't be written. Nothing is written after that. */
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
  /** The last one that is on the disk. */
  private lastSaved: QuorumVerifier;
  /** Whether this server has gone by a configuration that an ensemble had agreed to. */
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
      // A new server hears of the ensemble before it is in it. With that list it could not start again.
      if (!this.isMember && !configuration.allMembers.has(this.owner.id)) return;
      try {
        await write();
        this.lastSaved = configuration;
      } catch (error) {
        if (!(error instanceof DiskError) || !configuration.equals(this.lastSaved)) throw error;
        this.log.warn(
          'the list of servers can’t be written; it says the same as before, so this server goes on',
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
      // Of several lines with this key, the last one goes first. Comments stay where they are.
      while (editor.delete(key, { deleteLeadingNodes: false }));
    }
    const lines = [`dynamicConfigFile=${escapeProperty(dynamic)}`, ''];
    if (!isInServerLine && clientAddress !== null && !keys.has('clientPort')) {
      if (!isWildcard(clientAddress.host)) lines.unshift(`clientPortAddress=${clientAddress.host}`);
      lines.unshift(`clientPort=${clientAddress.port}`);
    }
    await replaceFileAsync(this.disk, zooCfg, encodeLatin1([editor.format().trimEnd(), ...lines].join('\n')), zooCfg);
  }

  /** It is in force now, or was overtaken. */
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

/** As Java reads it: other characters are written out. */
const encodeLatin1 = (text: string): Buffer =>
  Buffer.from(
    text.replace(/[^\0-\xff]/g, (character) => `\\u${character.charCodeAt(0).toString(16).padStart(4, '0')}`),
    'latin1',
  );
