/** The numbers of a node as Apache's shell prints them. */
import type { Stat } from '#05-jute/records/data.js';
import { hex } from '#06-network-protocol/ids.js';

export function formatStat(stat: Stat): string {
  return [
    `cZxid = 0x${hex(stat.czxid)}`,
    `ctime = ${formatJavaDate(Number(stat.ctime))}`,
    `mZxid = 0x${hex(stat.mzxid)}`,
    `mtime = ${formatJavaDate(Number(stat.mtime))}`,
    `pZxid = 0x${hex(stat.pzxid)}`,
    `cversion = ${stat.cversion}`,
    `dataVersion = ${stat.version}`,
    `aclVersion = ${stat.aversion}`,
    `ephemeralOwner = 0x${hex(stat.ephemeralOwner)}`,
    `dataLength = ${stat.dataLength}`,
    `numChildren = ${stat.numChildren}`,
  ].join('\n');
}

/** `Tue Dec 22 19:05:37 CET 2026`, in the zone of this machine, as Java has it. */
export function formatJavaDate(timeMs: number, timeZone?: string): string {
  const partsForLocale = (locale: string): Record<string, string> => {
    const format = new Intl.DateTimeFormat(locale, {
      weekday: 'short',
      month: 'short',
      day: '2-digit',
      year: 'numeric',
      hour: '2-digit',
      minute: '2-digit',
      second: '2-digit',
      hourCycle: 'h23',
      timeZoneName: 'short',
      timeZone,
    });
    return Object.fromEntries(format.formatToParts(timeMs).map(({ type, value }) => [type, value]));
  };
  const usParts = partsForLocale('en-US');
  // Each of the two knows the short names of its own side of the ocean.
  const zone = usParts.timeZoneName?.startsWith('GMT') ? partsForLocale('en-GB').timeZoneName : usParts.timeZoneName;
  const { weekday, month, day, hour, minute, second, year } = usParts;
  return `${weekday} ${month} ${day} ${hour}:${minute}:${second} ${zone} ${year}`;
}

/** The same for programs: numbers that JSON has no room for are text, as one sees them elsewhere. */
export function statToJson(stat: Stat): Record<string, string | number> {
  return {
    czxid: `0x${hex(stat.czxid)}`,
    mzxid: `0x${hex(stat.mzxid)}`,
    pzxid: `0x${hex(stat.pzxid)}`,
    ctime: new Date(Number(stat.ctime)).toISOString(),
    mtime: new Date(Number(stat.mtime)).toISOString(),
    version: stat.version,
    cversion: stat.cversion,
    aversion: stat.aversion,
    ephemeralOwner: `0x${hex(stat.ephemeralOwner)}`,
    dataLength: stat.dataLength,
    numChildren: stat.numChildren,
  };
}
