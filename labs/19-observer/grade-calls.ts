/** Random sequences of packets and log writes on an observer. */
import { PacketType } from '#29-zab/quorum-packets.js';
import { type ComparisonSpec, oneOf, simplifyToward } from '../runner/checks/comparison.js';
import { reach } from '../runner/checks/situations.js';
import {
  LAST_COUNTER,
  MAX_BACKLOG_BYTES,
  type ObserverModule,
  ObserverUnderTest,
  type PacketName,
} from './grade-observer.js';

export const SITUATIONS = {
  duplicate: 'a transaction that the snapshot contained',
  gap: 'a missing transaction',
  newEpoch: 'the first transaction of an epoch',
  atLimit: 'a backlog exactly at the limit',
  overLimit: 'a backlog one byte over the limit',
  partlyLogged: 'a log write that completes while others are pending',
  idlePing: 'a PING with no active session',
  heartbeat: 'a PING with a heartbeat ID',
  reconfig: 'an INFORMANDACTIVATE',
  unexpected: 'a packet that is invalid in the broadcast phase',
} as const;

const GAPS = { processInform: '19.2', onLogged: '19.2', processPacket: '19.3', touchSession: '19.3' } as const;
const CALLS = ['processInform', 'processInform', 'onLogged', 'processPacket', 'processPacket', 'touchSession'] as const;
const VALID_PACKETS: readonly PacketName[] = [
  'ping',
  'ping',
  'inform',
  'inform',
  'revalidate',
  'sync',
  'proposal',
  'commit',
];
const RECONFIG_PACKETS: readonly PacketName[] = ['informAndActivate', 'commitAndActivate'];
const INVALID_PACKETS = (Object.keys(PacketType) as PacketName[]).filter(
  (name) => !VALID_PACKETS.includes(name) && !RECONFIG_PACKETS.includes(name),
);

interface Step {
  readonly call: keyof typeof GAPS;
  /** The transaction's offset from the next expected one: negative for one already applied, 1 for a gap. */
  readonly offset: number;
  readonly sizeBytes: number;
  readonly packet: PacketName;
  readonly isHeartbeat: boolean;
  readonly session: string;
}

interface Config {
  readonly isNewEpoch: boolean;
}

class Fixture {
  readonly observer: ObserverUnderTest;
  private nextCounter: number;

  constructor(observer: ObserverUnderTest, { isNewEpoch }: Config) {
    this.observer = observer;
    this.nextCounter = isNewEpoch ? 1 : LAST_COUNTER + 1;
  }

  apply(step: Step): void {
    const { observer } = this;
    if (observer.isClosed) return;
    if (step.call === 'touchSession') observer.touchSession(step.session);
    else if (step.call === 'processInform') observer.processInform(this.takeCounter(step), step.sizeBytes);
    else if (step.call === 'processPacket') this.processPacket(step);
    else {
      observer.completeLogWrite();
      if (observer.backlogBytes > 0) reach(SITUATIONS.partlyLogged);
    }
    if (observer.backlogBytes === MAX_BACKLOG_BYTES) reach(SITUATIONS.atLimit);
    if (observer.backlogBytes === MAX_BACKLOG_BYTES + 1) reach(SITUATIONS.overLimit);
  }

  private processPacket(step: Step): void {
    const { packet } = step;
    const isHeartbeat = packet === 'ping' && step.isHeartbeat;
    if (packet === 'informAndActivate') reach(SITUATIONS.reconfig);
    if (isHeartbeat) reach(SITUATIONS.heartbeat);
    if (packet === 'ping' && !this.observer.hasTouchedSessions) reach(SITUATIONS.idlePing);
    if (INVALID_PACKETS.includes(packet)) reach(SITUATIONS.unexpected);
    const counter = packet.startsWith('inform') ? this.takeCounter(step) : this.nextCounter;
    this.observer.processPacket(packet, counter, isHeartbeat);
  }

  /** @returns the counter of the transaction that an INFORM carries */
  private takeCounter({ offset }: Step): number {
    if (this.nextCounter === 1) reach(SITUATIONS.newEpoch);
    if (this.nextCounter === 1 || offset === 0) return this.nextCounter++;
    reach(offset < 0 ? SITUATIONS.duplicate : SITUATIONS.gap);
    return Math.max(1, this.nextCounter + offset);
  }
}

export const OBSERVER_COMPARISON: ComparisonSpec<ObserverModule, Fixture, Step, Config> = {
  configurations: [{ isNewEpoch: false }, { isNewEpoch: true }],
  setup: (module, attempt, config) => new Fixture(new ObserverUnderTest(attempt, module, config.isNewEpoch), config),
  generate: (random) => ({
    call: oneOf(random, CALLS),
    offset: random.integer(20) === 0 ? 1 : oneOf(random, [0, 0, 0, 0, 0, -1, -2]),
    sizeBytes: oneOf(random, [1, 1, MAX_BACKLOG_BYTES / 4, MAX_BACKLOG_BYTES / 2, MAX_BACKLOG_BYTES / 2]),
    packet: oneOf(random, random.integer(10) === 0 ? INVALID_PACKETS : [...VALID_PACKETS, ...RECONFIG_PACKETS]),
    isHeartbeat: random.integer(2) === 0,
    session: oneOf(random, ['alice', 'bob']),
  }),
  sequences: 2000,
  maxSteps: 30,
  gapOf: ({ call }) => GAPS[call],
  apply: (fixture, step) => fixture.apply(step),
  observe: ({ observer }) => ({
    'the effects': observer.drainEffects(),
    'the number of uncommitted transactions in pendingTxns': observer.pendingTxns.uncommitted.length,
    'whether pendingTxns knows the last applied transaction': observer.isPendingTxnsUpToDate,
  }),
  simplify: simplifyToward<Step>({ sizeBytes: 1, offset: 0, isHeartbeat: false, session: 'alice' }),
};
