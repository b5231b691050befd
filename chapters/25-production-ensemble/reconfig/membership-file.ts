/**
 * `membership.json` in `dataDir`, which holds the membership whenever the files next to zoo.cfg cannot.
 *
 * zoo.cfg then keeps an outdated server list. The file records that list, so that startup can tell it from one that an
 * operator or Apache's server has written since. Whichever was written last wins.
 */
import { Buffer } from 'node:buffer';
import type { Disk, Log } from '#00-introduction/world.js';
import { ConfigError } from '#07-standalone-startup/config/config-entry.js';
import { parseQuorum, type QuorumOptions } from '#14-leader-election/quorum-config.js';
import type { QuorumVerifier } from '#14-leader-election/quorum-verifier.js';
import { ignoreMissingFile } from '#runtime/missing-file.js';

export const MEMBERSHIP_FILE = 'membership.json';

export interface SavedMembership {
  readonly committed: QuorumVerifier;
  readonly proposed: QuorumVerifier | null;
  /** The server lists that zoo.cfg had when the server started and when it wrote the file. */
  readonly replaces: readonly QuorumVerifier[];
}

export function encodeMembershipFile({ committed, proposed, replaces }: SavedMembership): Buffer {
  const fields = {
    committed: linesOf(committed),
    proposed: proposed && linesOf(proposed),
    replaces: replaces.map(linesOf),
  };
  return Buffer.from(`${JSON.stringify(fields, null, 2)}\n`);
}

/**
 * @returns null if the file does not exist
 * @throws {ConfigError | DiskError}
 */
export function readMembershipFile(disk: Disk, path: string, options: QuorumOptions): SavedMembership | null {
  const parse = (lines: unknown): QuorumVerifier => {
    if (!Array.isArray(lines) || lines.some((line) => typeof line !== 'string'))
      throw new ConfigError('expected a list of server lines');
    return parseQuorum(lines.join('\n'), 'a server list', options);
  };
  try {
    const { committed, proposed, replaces } = JSON.parse(disk.readFile(path).toString()) ?? {};
    if (!Array.isArray(replaces)) throw new ConfigError('"replaces" is missing');
    return { committed: parse(committed), proposed: proposed ? parse(proposed) : null, replaces: replaces.map(parse) };
  } catch (error) {
    if (error instanceof SyntaxError || error instanceof ConfigError) {
      throw new ConfigError(
        `${path} cannot be used (${error instanceof SyntaxError ? 'invalid JSON' : error.message}); ` +
          "put the ensemble's current server list into zoo.cfg, and delete this file",
      );
    }
    ignoreMissingFile(error);
    return null;
  }
}

/**
 * Call this when zoo.cfg has taken over and no reconfiguration will overwrite the file. It would otherwise take effect
 * again if the server list were ever changed back to one that it `replaces`.
 * @throws {DiskError}
 */
export function retireMembershipFile({ disk, log }: { disk: Disk; log: Log }, dataDir: string): void {
  const path = `${dataDir}/${MEMBERSHIP_FILE}`;
  disk.rename(path, `${path}.bak`);
  disk.syncDirectory(dataDir);
  log.info(`renamed ${path} to ${MEMBERSHIP_FILE}.bak, because the configured server list replaces it`);
}

/** Whether the saved membership is more recent than the server list that zoo.cfg has now. */
export function supersedes({ committed, replaces }: SavedMembership, listed: QuorumVerifier): boolean {
  if (replaces.some((replaced) => replaced.toText() === listed.toText())) return true;
  // An edit that only brings zoo.cfg up to date must not reset the version.
  return hasSameLines(committed, listed) && committed.version >= listed.version;
}

/** Ignores the versions. `equals` would not do, because all lists in a zoo.cfg have version 0 and so count as equal. */
export const hasSameLines = (one: QuorumVerifier, other: QuorumVerifier): boolean =>
  serverLinesOf(one).join('\n') === serverLinesOf(other).join('\n');

export const linesOf = (configuration: QuorumVerifier): string[] => configuration.toText().trimEnd().split('\n');

export const serverLinesOf = (configuration: QuorumVerifier): string[] =>
  linesOf(configuration).filter((line) => !line.startsWith('version='));
