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
 * A zoo.cfg that is a symbolic link, a mount point or read-only is left alone. In that case, and whenever these files
 * cannot be written, the membership goes into `dataDir` instead (reconfig/membership-file.ts).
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
import { decodeConfigFile, parseConfigFile } from '#07-standalone-startup/config/config-entries.js';
import { type ConfigEntry, ConfigError } from '#07-standalone-startup/config/config-entry.js';
import { escapeProperty } from '#07-standalone-startup/config/properties-writer.js';
import { isQuorumKey, parseQuorum, type QuorumOptions, readQuorum } from '#14-leader-election/quorum-config.js';
import type { QuorumVerifier } from '#14-leader-election/quorum-verifier.js';
import type { ServerId } from '#14-leader-election/servers/server-id.js';
import type { ConfigurationStore } from '#25-production-ensemble/membership.js';
import {
  encodeMembershipFile,
  linesOf,
  MEMBERSHIP_FILE,
  serverLinesOf,
} from '#25-production-ensemble/reconfig/membership-file.js';
import type { WriteBarrier } from '#32-storage/txn-log.js';
import { probeReplacement, replaceFileAsync } from '#runtime/atomic-file.js';
import { parentDirectory } from '#runtime/disk-path.js';
import { ignoreMissingFile } from '#runtime/missing-file.js';
import { isWildcard } from '#runtime/network-error.js';

/** The file that holds a configuration that was proposed but is not known to be committed. */
export const nextConfigPath = (zooCfg: string): string => `${zooCfg}.dynamic.next`;

/**
 * `zoo.cfg.dynamic.1f0000002a` has version 0x1f0000002a. A name without a hexadecimal suffix has version 0.
 * @throws {ConfigError}
 */
export const parseDynamicConfig = (path: string, text: string, options: QuorumOptions): QuorumVerifier =>
  parseQuorum(`${text}\nversion=${/\.([\da-f]{1,15})$/i.exec(path)?.[1] ?? '0'}`, path, options);

/** Where a starting server found its membership. */
export interface MembershipSource {
  /** zoo.cfg or its dynamic file, and the server list in it. */
  readonly name: string;
  readonly listed: QuorumVerifier;
  /** Whether the command line sets part of that list, which would then conflict with a rewritten zoo.cfg. */
  readonly isOverridden: boolean;
  /** Whether `dataDir` has a membership file, and whether that takes precedence over the list. */
  readonly membershipFile: 'absent' | 'outdated' | 'current';
}

/** The file that holds each configuration. */
export type MembershipFiles = Readonly<Record<'committed' | 'proposed', string>>;

export interface ConfigurationOwner {
  readonly id: ServerId;
  /** An absolute path. */
  readonly zooCfg: string;
  readonly dataDir: string;
  /** The configurations that are currently on disk. */
  readonly committed: QuorumVerifier;
  readonly proposed: QuorumVerifier | null;
  /** Default: zoo.cfg lists the committed configuration. */
  readonly source?: MembershipSource | undefined;
  readonly quorumOptions: QuorumOptions;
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
  private readonly membershipPath: string;
  private committed: QuorumVerifier;
  private proposed: QuorumVerifier | null;
  /** See `MembershipSource`. */
  private listed: QuorumVerifier;
  private listName: string;
  private membershipFile: MembershipSource['membershipFile'];
  /** Whether this server has ever been a member of a committed configuration. */
  private isMember: boolean;
  /** For a new server, this can differ from what its files hold. */
  private lastReceived: QuorumVerifier | null = null;

  constructor({ disk, log }: { readonly disk: Disk; readonly log: Log }, owner: ConfigurationOwner) {
    this.disk = disk;
    this.log = log;
    this.owner = owner;
    this.membershipPath = `${owner.dataDir}/${MEMBERSHIP_FILE}`;
    this.committed = owner.committed;
    this.proposed = owner.proposed;
    this.listed = owner.source?.listed ?? owner.committed;
    this.listName = owner.source?.name ?? owner.zooCfg;
    this.membershipFile = owner.source?.membershipFile ?? 'absent';
    this.isMember = owner.committed.version > 0n;
    // The last process may have died between the rename of the proposal's file and the fsync of its directory.
    const directory = this.membershipFile === 'current' ? owner.dataDir : parentDirectory(owner.zooCfg);
    if (owner.proposed !== null) void this.enqueue(() => disk.syncDirectoryAsync(directory));
  }

  get files(): MembershipFiles {
    if (this.membershipFile === 'current') return { committed: this.membershipPath, proposed: this.membershipPath };
    return { committed: this.listName, proposed: nextConfigPath(this.owner.zooCfg) };
  }

  saveProposed(configuration: QuorumVerifier): void {
    this.enqueueSave(configuration, async () => {
      // A proposal that is on disk must be overwritten, or a restart would bring it back.
      if (this.proposed === null && this.precedesMembership(configuration)) return;
      this.proposed = configuration;
      const isSaved = await this.tryNextToZooCfg(async () => {
        // Startup reads `.next` only together with a dynamic file, and only if `dataDir` has nothing more recent.
        if (this.membershipFile === 'current' || !(await this.readZooCfg()).dynamicFile) return false;
        await this.write(nextConfigPath(this.owner.zooCfg), linesOf(configuration));
        return true;
      });
      if (!isSaved) await this.writeMembershipFile();
    });
  }

  saveCommitted(configuration: QuorumVerifier): void {
    this.enqueueSave(configuration, async () => {
      if (this.precedesMembership(configuration)) return;
      this.committed = configuration;
      if (this.proposed !== null && this.proposed.version <= configuration.version) this.proposed = null;
      this.isMember = true;
      if (await this.tryNextToZooCfg(() => this.writeDynamicConfig(configuration))) return;
      await this.writeMembershipFile();
      this.log.info(`saved the membership in ${this.membershipPath}; ${this.owner.zooCfg} is unchanged`);
    });
  }

  /** Tests `dataDir`, which is enough to save any configuration. */
  probe(): Promise<DiskError | null> {
    return this.enqueue(async () => {
      try {
        await probeReplacement(this.disk, this.membershipPath, encodeLatin1(this.committed.toText()));
        return null;
      } catch (error) {
        if (!(error instanceof DiskError)) throw error;
        return error;
      }
    });
  }

  /** A new server receives the configuration before it is added. It could not restart from one that omits it. */
  private precedesMembership({ allMembers }: QuorumVerifier): boolean {
    return !this.isMember && !allMembers.has(this.owner.id);
  }

  private enqueueSave(configuration: QuorumVerifier, write: () => Promise<void>): void {
    void this.enqueue(async () => {
      const saved = this.proposed ?? this.committed;
      const isUnchanged = configuration.equals(saved) && configuration.equals(this.lastReceived ?? saved);
      this.lastReceived = configuration;
      try {
        await write();
      } catch (error) {
        if (!(error instanceof DiskError) || !isUnchanged) throw error;
        this.log.warn(
          'cannot save the new configuration version; continuing because the membership is unchanged',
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

  /**
   * @param write returns false if the files next to zoo.cfg cannot represent the change
   * @returns whether the change is durable there
   */
  private async tryNextToZooCfg(write: () => Promise<boolean>): Promise<boolean> {
    const { disk, owner } = this;
    try {
      if (owner.source?.isOverridden || (await disk.isExternallyManaged?.(owner.zooCfg))) return false;
      if (!(await write())) return false;
      if (this.membershipFile !== 'absent') {
        await disk.removeAsync(this.membershipPath).catch(ignoreMissingFile);
        await disk.syncDirectoryAsync(owner.dataDir);
        this.membershipFile = 'absent';
      }
      return true;
    } catch (error) {
      if (!(error instanceof DiskError || error instanceof ConfigError)) throw error;
      this.log.warn(`cannot save the membership next to ${owner.zooCfg}; using ${this.membershipPath}`, error);
      return false;
    }
  }

  private async writeDynamicConfig(configuration: QuorumVerifier): Promise<boolean> {
    const { zooCfg } = this.owner;
    // Otherwise a later proposal would be left behind in the membership file.
    if (this.proposed !== null && this.membershipFile === 'current') return false;
    // A leftover `.next` file would take effect as soon as zoo.cfg names a dynamic file.
    const isNextInUse = this.membershipFile !== 'current' && (await this.readZooCfg()).dynamicFile !== '';
    if (!isNextInUse) await this.removeNextConfig();
    const dynamic = `${zooCfg}.dynamic.${hex(configuration.version)}`;
    await this.write(dynamic, serverLinesOf(configuration));
    await this.editStaticConfig(dynamic, configuration);
    this.listed = configuration;
    this.listName = dynamic;
    if (isNextInUse && this.proposed === null) await this.removeNextConfig();
    return true;
  }

  private async writeMembershipFile(): Promise<void> {
    const { committed, proposed, listed } = this;
    // Set even if the write fails, so that the next save includes both configurations.
    this.membershipFile = 'current';
    const edited = await this.readCurrentList();
    const replaces = edited === null || edited.toText() === listed.toText() ? [listed] : [listed, edited];
    await replaceFileAsync(this.disk, this.membershipPath, encodeMembershipFile({ committed, proposed, replaces }));
  }

  /** The list that a restart would find, which may have been edited since startup; null if it cannot be read. */
  private async readCurrentList(): Promise<QuorumVerifier | null> {
    const { quorumOptions } = this.owner;
    try {
      const { entries, dynamicFile } = await this.readZooCfg();
      if (dynamicFile === '')
        return readQuorum(
          entries.filter(({ key }) => isQuorumKey(key)),
          quorumOptions,
        );
      const text = decodeConfigFile(await this.disk.readFileAsync(dynamicFile));
      return parseDynamicConfig(dynamicFile, text, quorumOptions);
    } catch (error) {
      if (error instanceof DiskError || error instanceof ConfigError) return null;
      throw error;
    }
  }

  private async readZooCfg(): Promise<{ entries: ConfigEntry[]; dynamicFile: string }> {
    const name = this.owner.zooCfg;
    const entries = parseConfigFile({ name, text: decodeConfigFile(await this.disk.readFileAsync(name)) });
    return { entries: [...entries.values()], dynamicFile: entries.get('dynamicConfigFile')?.value ?? '' };
  }

  private write(path: string, lines: readonly string[]): Promise<void> {
    return replaceFileAsync(this.disk, path, encodeLatin1(lines.map((line) => `${line}\n`).join('')));
  }

  private async editStaticConfig(dynamic: string, configuration: QuorumVerifier): Promise<void> {
    const { id, zooCfg, clientAddress } = this.owner;
    const bytes = await this.disk.readFileAsync(zooCfg);
    const editor = new PropertiesEditor(decodeConfigFile(bytes));
    const keys = new Set(editor.getProperties().map(({ key }) => key));
    if (!keys.has('dynamicConfigFile')) await replaceFileAsync(this.disk, `${zooCfg}.bak`, bytes, { like: zooCfg });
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
    await replaceFileAsync(this.disk, zooCfg, encodeLatin1([editor.format().trimEnd(), ...lines].join('\n')), {
      like: zooCfg,
    });
  }

  private removeNextConfig(): Promise<void> {
    return this.disk.removeAsync(nextConfigPath(this.owner.zooCfg)).catch(ignoreMissingFile);
  }
}

/** Encodes text as a Java properties file does, with Unicode escapes for characters outside Latin-1. */
function encodeLatin1(text: string): Buffer {
  // A single backslash before such a character means nothing, but it would cancel the escape.
  const escaped = text.replace(/\\\\|\\?([^\0-\xff])/g, (match, character?: string) =>
    character === undefined ? match : `\\u${character.charCodeAt(0).toString(16).padStart(4, '0')}`,
  );
  return Buffer.from(escaped, 'latin1');
}
