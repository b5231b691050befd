/** Compares Apache ZooKeeper versions, in the notation of the facts' "Since" column. */

/** The Apache release whose behavior Zoowalk follows. */
export const OUR_VERSION = '3.9.5';

/**
 * @param version a full version: `3.8.0`
 * @param since one release (`3.9.0`), or the first release on each of several branches (`3.8.4/3.9.2`). A version on a
 * listed branch is compared with that branch's release, and any later branch qualifies
 */
export function isAtLeast(version: string, since: string): boolean {
  const parsed = parseVersion(version);
  const firstReleases = since.split('/').map(parseVersion).sort(compare);
  const sameBranch = firstReleases.find((first) => first[0] === parsed[0] && first[1] === parsed[1]);
  const last = firstReleases.at(-1) as Version;
  return compare(parsed, sameBranch ?? last) >= 0;
}

type Version = readonly [number, number, number];

function parseVersion(version: string): Version {
  const match = /^(\d+)\.(\d+)(?:\.(\d+))?$/.exec(version);
  if (!match) throw new Error(`"${version}" is not a valid version; expected a form like 3.9.0`);
  return [Number(match[1]), Number(match[2]), Number(match[3] ?? 0)];
}

function compare(a: Version, b: Version): number {
  return a[0] - b[0] || a[1] - b[1] || a[2] - b[2];
}
