/** Formats a node's `Stat` as Apache's shell prints it, or as JSON. */
import type { Stat } from '#05-jute/records/data.js';
import { hex } from '#06-network-protocol/ids.js';
import { formatJavaDate } from '#26-monitoring/four-letter-words/text-format.js';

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

/** JSON numbers cannot hold 64-bit IDs, so those become hex strings. Times become ISO 8601 strings. */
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
