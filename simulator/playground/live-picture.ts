/** Cuts a live run into steps like a story's, so that the stories' picture can play each in slow motion. */
import { PacketType } from '#29-zab/quorum-packets.js';
import type { ElectionEntry } from '#simulator/cluster/election/election-transcript.js';
import type { QuorumEntry } from '#simulator/cluster/ensemble/quorum-transcript.js';
import type { SimulatedEnsemble } from '#simulator/cluster/ensemble/simulated-ensemble.js';
import { isPing, type TranscriptEntry } from '#simulator/cluster/server/transcript.js';
import { memberFrame } from '#simulator/player/ensemble-run.js';
import { abbreviateProtectedNames } from '#simulator/player/short-names.js';
import { packetArrow } from '#simulator/player/story/clients.js';
import { nameOf } from '#simulator/player/story/ensemble/members.js';
import { quorumArrows } from '#simulator/player/story/ensemble/packets.js';
import { describeCell, roleOf } from '#simulator/player/story/ensemble/scene.js';
import { arrowOf, isCut, linkAt, linksAmong } from '#simulator/player/story/moment.js';
import type { Arrow, Card, PictureStep, Row, Scene, Snapshot } from '#simulator/player/story/story.js';
import { EnsembleLogs } from '#simulator/player/views/ensemble-logs.js';
import { ServerViewer } from '#simulator/player/views/server-view.js';
import type { Terminal } from '#simulator/playground/terminal.js';

type Entry = TranscriptEntry | QuorumEntry | ElectionEntry;

/** Every log starts with the two shells' sessions, so the cards never grow. */
const LOG_ROWS = 2;
/** Of a longer step, only the end is played. */
const MAX_SNAPSHOTS = 40;
const MAX_MESSAGES = 40;

export class LivePicture {
  /** It remembers what a server had committed before a crash, if it was updated then. */
  readonly logs: EnsembleLogs;
  private readonly zoo: SimulatedEnsemble;
  private readonly terminals: readonly Terminal[];
  private readonly transcripts: readonly { readonly entries: readonly Entry[] }[];
  private readonly viewer = new ServerViewer();
  /** The scene at the end of the last step, and each change since. Empty until the first step has been taken. */
  private snapshots: Snapshot[] = [];
  private cursors: readonly number[] = [];
  private stepCount = 0;
  private hasArrows = false;
  private lastEventMs = 0;

  constructor(zoo: SimulatedEnsemble, terminals: readonly Terminal[], transcripts: LivePicture['transcripts']) {
    this.zoo = zoo;
    this.terminals = terminals;
    this.transcripts = transcripts;
    this.logs = new EnsembleLogs(zoo);
    // The state before an event is the result of the previous one.
    zoo.simulation.beforeEachEvent(() => {
      if (this.snapshots.length > 0) this.capture(this.lastEventMs);
      this.lastEventMs = zoo.simulation.nowMs;
    });
  }

  /** What has happened since the previous call; null if there is nothing to show. The first step is only a scene. */
  takeStep(): PictureStep | null {
    const isFirst = this.snapshots.length === 0;
    const { network, nowMs } = this.zoo.simulation;
    const end = this.capture(nowMs);
    const entries = this.transcripts.flatMap(({ entries }, index) => entries.slice(this.cursors[index]));
    const messages = isFirst ? [] : entries.flatMap((entry) => this.arrowsOf(entry));
    const snapshots = [...this.snapshots, end];
    this.cursors = this.transcripts.map(({ entries }) => entries.length);
    this.snapshots = [end];
    this.lastEventMs = nowMs;
    if (!isFirst && snapshots.length === 2 && messages.length === 0 && !this.hasArrows) return null;

    const shown = messages
      .map((message) => ({ ...message, isLost: isCut(network, message.from, message.to) }))
      .sort((a, b) => (a.sentMs ?? 0) - (b.sentMs ?? 0))
      .slice(-MAX_MESSAGES);
    // Votes and the messages that a partition holds back stay until the next step. All others only pass through.
    const stays = ({ label, isLost }: Arrow): boolean => isLost || label.startsWith('vote');
    const arrows = [...new Map(shown.filter(stays).map((arrow) => [`${arrow.from} ${arrow.to}`, arrow])).values()];
    const replay = { snapshots, traffic: shown.filter((message) => !message.isLost && !arrows.includes(message)) };
    this.hasArrows = arrows.length > 0;
    return { focus: [], frame: this.stepCount++, scene: end.scene, arrows, replay };
  }

  private capture(atMs: number): Snapshot {
    const snapshot = { frame: this.stepCount, atMs, scene: this.scene(), timeouts: [] };
    if (JSON.stringify(snapshot.scene) !== JSON.stringify(this.snapshots.at(-1)?.scene))
      this.snapshots = [...this.snapshots.slice(-MAX_SNAPSHOTS), snapshot];
    return snapshot;
  }

  /** Leaves out pings, the handshakes of the election, and a client's attempts to connect. */
  private arrowsOf(entry: Entry): Arrow[] {
    const run = { frameAt: () => this.zoo.simulation.network };
    const place = { frame: 0, entryIndex: 0 };
    if (entry.kind === 'quorum') return entry.type === PacketType.ping ? [] : quorumArrows(run, [{ ...place, entry }]);
    if (entry.kind === 'packet')
      return isPing(entry) || entry.packet.kind === 'connectRequest' ? [] : [packetArrow(run, { ...place, entry })];
    if (entry.kind !== 'message' || entry.vote === null) return [];
    const { state, leader } = entry.vote;
    return [
      arrowOf(run, { ...place, entry }, state === 'looking' ? `vote: zoo${leader}` : `zoo${leader} leads`, 'request'),
    ];
  }

  private scene(): Scene {
    const { members, simulation } = this.zoo;
    this.logs.update();
    const paused = members.flatMap(({ machine }) => (machine.isFrozen ? machine.name : []));
    const servers = members.map((member) => {
      const frame = memberFrame(member, false, this.viewer);
      // A standalone server has no peer, which would report its role.
      const isStandalone = member.peer === null && member.process !== null;
      return isStandalone
        ? { ...frame, state: 'leading' as const, leader: 1, isServing: member.server !== null }
        : frame;
    });
    const serverCards = servers.map((member, index): Card => {
      const role = roleOf({ servers, paused, logs: this.logs.view }, member, false);
      return {
        name: nameOf(member),
        label: nameOf(member),
        kind: 'server',
        ...role,
        heading: 'log',
        rows: this.rowsOf(index),
      };
    });
    const shellLinks = this.terminals.flatMap((terminal) =>
      serverCards.map(({ name }) => linkAt(simulation.network, terminal.machine.name, name, name === terminal.server)),
    );
    return {
      cards: [...serverCards, ...this.terminals.map((each) => this.shellCard(each))],
      links: [...linksAmong(simulation.network, serverCards), ...shellLinks.filter(({ state }) => state !== 'idle')],
    };
  }

  private rowsOf(server: number): Row[] {
    const rows = this.logs.view.rows.flatMap(({ zxid, cells }) => (cells[server] ? { zxid, cell: cells[server] } : []));
    return rows.slice(-LOG_ROWS).map(({ zxid, cell }) => ({
      key: String(zxid),
      text: abbreviateProtectedNames(this.logs.labels.get(zxid) ?? 'a write'),
      ...describeCell(cell, true, cell.isCommitted),
    }));
  }

  private shellCard(terminal: Terminal): Card {
    const { name, isFrozen } = terminal.machine;
    const card = { name, label: name, kind: 'client', heading: '', rows: [] } as const;
    if (terminal.prompt === null) return { ...card, state: 'down', status: 'down' };
    if (isFrozen) return { ...card, state: 'paused', status: 'paused' };
    const { server } = terminal;
    return server
      ? { ...card, state: 'normal', status: `on ${server}` }
      : { ...card, state: 'waiting', status: 'no server' };
  }
}
