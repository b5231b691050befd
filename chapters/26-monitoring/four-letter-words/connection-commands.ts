/**
 * Formats one line per connection: the full form for `cons`, and a brief form for `stat`.
 *
 * @apache server.ServerCnxn#dumpConnectionInfo
 */

import { hex } from '#06-network-protocol/ids.js';
import { OpCode, opCodeName } from '#06-network-protocol/opcodes.js';
import type { MonitoredConnection, MonitoredServer } from '#07-standalone-startup/connection/four-letter-words.js';
import type { Session } from '#11-session-buckets/session-tracker.js';
import { formatJavaAddress, joinLines } from '#26-monitoring/four-letter-words/text-format.js';

export function connections({ cnxns }: MonitoredServer): string {
  const texts = cnxns.connections.map((connection) => {
    const { session } = connection;
    return ` ${formatConnectionPrefix(connection)}${session === null ? '' : `,${formatSessionInfo(connection, session)}`})`;
  });
  return joinLines([...texts, '']);
}

export function formatBriefConnections({ cnxns }: MonitoredServer): string {
  return joinLines([...cnxns.connections.map((connection) => ` ${formatConnectionPrefix(connection)})`), '']);
}

function formatConnectionPrefix(connection: MonitoredConnection): string {
  const { remote, outstanding, stats } = connection;
  const counts = `queued=${outstanding},recved=${stats.packetsReceived},sent=${stats.packetsSent}`;
  return `/${formatJavaAddress(remote)}[${interestOps(connection)}](${counts}`;
}

/** The interest set of a Java `SelectionKey`: 1 is OP_READ, and 4 is OP_WRITE. */
export const interestOps = ({ isReading, output }: MonitoredConnection): number =>
  (isReading ? 1 : 0) | (output.unsentBytes > 0 ? 4 : 0);

function formatSessionInfo(connection: MonitoredConnection, { id, timeoutMs }: Session): string {
  const { lastOpcode, lastXid, lastZxid, latencies } = connection.stats;
  return [
    `sid=0x${hex(id)}`,
    `lop=${operationName(lastOpcode)}`,
    `est=${Math.floor(connection.stats.establishedMs)}`,
    `to=${timeoutMs}`,
    ...(lastXid === null ? [] : [`lcxid=0x${lastXid.toString(16)}`]),
    `lzxid=0x${hex(lastZxid ?? -1n)}`,
    `lresp=${Math.floor(latencies.lastReplyMs)}`,
    `llat=${Math.floor(latencies.lastMs)}`,
    `minlat=${Math.floor(latencies.min)}`,
    `avglat=${Math.floor(latencies.average)}`,
    `maxlat=${Math.ceil(latencies.max)}`,
  ].join(',');
}

/**
 * Abbreviates an operation, usually to its first four letters: `GETD` for getData.
 *
 * @apache server.FinalRequestProcessor
 */
export function operationName(opcode: number | null): string {
  if (opcode === null) return 'NA';
  return IRREGULAR_OPERATION_NAMES.get(opcode) ?? opCodeName(opcode).slice(0, 4).toUpperCase();
}

const IRREGULAR_OPERATION_NAMES: ReadonlyMap<number, string> = new Map([
  [OpCode.error, 'NA'],
  [OpCode.createSession, 'SESS'],
  [OpCode.multiRead, 'MLTR'],
  [OpCode.setWatches2, 'STW2'],
  [OpCode.getAllChildrenNumber, 'GETACN'],
  [OpCode.checkWatches, 'CHKW'],
  [OpCode.whoAmI, 'HOMI'],
]);
