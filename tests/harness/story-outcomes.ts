/**
 * Checks what an ending says about the clients' writes against the simulated servers themselves. It repairs every fault,
 * lets the servers recover, and then reads their log files. It shares no code with the narrators.
 */
import { parseLogName } from '#20-data-files/file-names.js';
import { bufferSource } from '#20-data-files/io/byte-source.js';
import { readTxnLog } from '#20-data-files/txn-log-reader.js';
import type { SimulatedEnsemble } from '#simulator/cluster/ensemble/simulated-ensemble.js';
import type { SimulatedServer } from '#simulator/cluster/server/simulated-server.js';
import type { Call } from '#simulator/player/call-recorder.js';
import { abbreviateProtectedNames } from '#simulator/player/short-names.js';
import type { Story } from '#simulator/player/story/story.js';
import type { SimulatedDisk } from '#simulator/world/disk/simulated-disk.js';

/** A transaction in a log file. */
export interface Logged {
  readonly sessionId: bigint;
  readonly path: string;
  /** Null for a delete. */
  readonly data: string | null;
}

const DATA_DIR = '/data/version-2';
/** Longer than any timeout, pause or stall. */
const RECOVERY_MS = 30_000;

const CLIENTS = String.raw`((?:(?:w\d|shop\d|guest)(?:, and |, | and )?)+)`;
const SEEN = '(?:was told|got) (no reply|\\w+)';
const WRITES = String.raw`(?:(\d+) of )?(?:its|their) (?:repeated )?(write|create|delete)s?(?: (?:of|to) (\S+(?:(?:, and |, | and )\S+)*?))?`;
const VERDICT = String.raw`((?:was|were|is|are|has|have|will|did|took) [^.]+)\.`;
const WRITE_SENTENCE = new RegExp(`${CLIENTS} ${SEEN}, (?:and|but) ${WRITES} ${VERDICT}`, 'g');
const SENTENCE_START = new RegExp(`${SEEN}, (?:and|but) [\\w ]*(?:write|create|delete)`, 'g');
const STOP_SENTENCE = new RegExp(`${CLIENTS} ${SEEN} for (?:its|their) requests? to`, 'g');

const seenBy = ({ end }: Call): string => (end === null ? 'no reply' : (end.error ?? 'OK'));

/** Whether the ending's statements depend on which servers hold the next election. */
export const predicts = ({ steps }: Story): boolean =>
  /undecided|still be lost|will be /.test(JSON.stringify(steps.at(-1)));

/**
 * @param recover returns the servers' history after each of the ways in which they can recover
 * @returns the sentences that are not true
 */
export async function untrueOutcomes(
  { steps }: Story,
  calls: readonly Call[],
  recover: () => Promise<readonly Logged[][]>,
): Promise<string[]> {
  const text = `${steps.at(-1)?.what} ${steps.at(-1)?.why}`;
  // The recovery can end calls that are still waiting.
  const before = [...calls];
  const callsOf = (clients = '', seen = ''): Call[] =>
    before.filter((call) => clients.includes(call.client) && seenBy(call) === seen);
  const stops = [...text.matchAll(STOP_SENTENCE)].filter(([, clients, seen]) => callsOf(clients, seen).length === 0);
  const sentences = [...text.matchAll(WRITE_SENTENCE)];
  const histories = sentences.length > 0 ? await recover() : [];
  const untrue = sentences.filter(([, clients, seen, count, verb, objects, verdict = '']) => {
    const names = objects?.split(/, and |, | and /) ?? [];
    const named = callsOf(clients, seen).filter(({ method, path, data }) =>
      names.length === 0
        ? ['create', 'delete', 'setData'].includes(method)
        : method === (verb === 'write' ? 'setData' : verb) &&
          (names.includes(data) || names.includes(abbreviateProtectedNames(path))),
    );
    const expected = /undecided|still be lost/.test(verdict)
      ? [true, false]
      : [/committed($| by)|took|survived/.test(verdict)];
    const fits = (call: Call): boolean => {
      const found = histories.map((history) => fatesOf(call, before, history));
      const isPossible = (fate: boolean): boolean => found.some((fates) => fates.includes(fate));
      return expected.every(isPossible) && found.every((fates) => fates.some((fate) => expected.includes(fate)));
    };
    return named.filter(fits).length < Number(count ?? Math.max(1, names.length));
  });
  const isAllParsed = (text.match(SENTENCE_START) ?? []).length === sentences.length;
  return isAllParsed ? [...stops, ...untrue].map(([sentence]) => sentence) : [`cannot parse: ${text}`];
}

/** Whether the history has the write. Of several identical calls, it can have some and lack others. */
function fatesOf(call: Call, calls: readonly Call[], history: readonly Logged[]): boolean[] {
  const data = call.method === 'delete' ? null : call.data;
  const twins = calls.filter((other) =>
    (['sessionId', 'method', 'path', 'data'] as const).every((key) => other[key] === call[key]),
  );
  const copies = history.filter(
    (txn) =>
      txn.sessionId === call.sessionId && txn.data === data && [txn.path, txn.path.slice(0, -10)].includes(call.path),
  ).length;
  const acknowledged = twins.filter((twin) => twin !== call && twin.end?.error === null).length;
  return [...(copies > acknowledged ? [true] : []), ...(copies < twins.length ? [false] : [])];
}

export async function recoverServer(zoo: SimulatedServer): Promise<Logged[]> {
  // A script that is still waiting for an fsync interrupts this start with its own crash and restart.
  zoo.restart().catch(() => {});
  await zoo.simulation.runUntil(() => zoo.server !== null);
  return readLogs([zoo.machine.disk]);
}

/** @param first the IDs of the servers that elect the next leader. The others join it afterward */
export async function recoverEnsemble(zoo: SimulatedEnsemble, first: readonly number[]): Promise<Logged[]> {
  for (const member of zoo.members) member.kill();
  const { network } = zoo.simulation;
  for (const members of [first.map((id) => zoo.member(id)), zoo.members]) {
    const isServing = (): boolean => members.every(({ database, peer }) => database && peer?.report.isServing);
    const hasFault = (): boolean => network.blockedLinks.length > 0 || members.some(({ peer }) => peer === null);
    // A script that is still waiting can stop a server again, or cut a link.
    while (!isServing()) {
      network.heal();
      for (const member of members) if (member.peer === null) member.start().catch(() => {});
      await zoo.simulation.runUntil(() => isServing() || hasFault(), { withinMs: RECOVERY_MS });
      // A bug's story can leave a gap in a log. The operator then lets that server start over.
      const refused = members.find(({ failure }) => failure?.message.includes('the digests show that'));
      if (!refused && zoo.failure) throw zoo.failure;
      refused?.crash();
      refused?.machine.disk.replace();
      refused?.initialize();
    }
  }
  return readLogs(zoo.members.map(({ machine }) => machine.disk));
}

/** A server that has received a snapshot lacks the earlier logs, so the history is the union of all. */
function readLogs(disks: readonly SimulatedDisk[]): Logged[] {
  const history = new Map<bigint, Logged>();
  for (const disk of disks) {
    for (const name of disk.namespace.list(DATA_DIR).filter(parseLogName)) {
      const bytes = disk.currentBytes(`${DATA_DIR}/${name}`);
      // A power loss can leave the newest log empty.
      for (const { transaction } of bytes?.length ? readTxnLog(bufferSource(name, bytes)) : []) {
        const { zxid, clientId: sessionId } = transaction.header;
        const record = transaction.body.record ?? {};
        if (!('path' in record)) continue;
        const data = 'data' in record ? String(record.data ?? '') : null;
        history.set(zxid, { sessionId, path: String(record.path), data });
      }
    }
  }
  return [...history.values()];
}
