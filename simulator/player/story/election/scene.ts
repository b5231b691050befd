/** Draws an election: each server with its vote or role, and its history. */
import { displayName } from '#simulator/player/captions/phrases.js';
import type { ElectionFrame, ElectionRun, ServerFrame } from '#simulator/player/election-run.js';
import { countWrites, type History, historiesAt } from '#simulator/player/story/election/history.js';
import { choiceOf, machineOf } from '#simulator/player/story/election/servers.js';
import { isCut } from '#simulator/player/story/moment.js';
import type { Card, Link, Row, Scene } from '#simulator/player/story/story.js';

export function electionScene(run: ElectionRun, index: number): Scene {
  const frame = run.frameAt(index);
  const histories = historiesAt(run, index);
  const cards = frame.servers.map((server, position): Card => {
    const name = machineOf(server);
    const hasStarted = run.frames.slice(0, index + 1).some(({ servers }) => servers[position]?.state !== 'down');
    return {
      name,
      label: displayName(name),
      kind: 'server',
      heading: 'history',
      ...(hasStarted ? roleOf(server) : { state: 'normal', status: 'not started yet' }),
      rows: historyRows(run, histories[position] ?? []),
    };
  });
  return { cards, links: linksAt(frame) };
}

function roleOf(server: ServerFrame): Pick<Card, 'state' | 'status'> {
  const { id, state, isEstablished, candidacy } = server;
  const choice = choiceOf(server) === id ? 'itself' : `server ${choiceOf(server)}`;
  if (state === 'down') return { state: 'down', status: 'down' };
  if (state === 'looking') return { state: 'waiting', status: `votes for ${choice}` };
  if (state === 'leading')
    return { state: 'leader', status: isEstablished ? `leader, epoch ${candidacy.epoch}` : 'elected leader' };
  return { state: isEstablished ? 'normal' : 'waiting', status: `follows ${choice}` };
}

/** The last epochs, or else the writes by name, followed by the latest epoch that has added any. */
function historyRows({ scenario, zoo }: ElectionRun, history: History): Row[] {
  const row = (text: string, note: string): Row => ({ key: text, text, note, tone: 'plain' });
  const summarize = (parts: History): Row[] =>
    parts.map(({ epoch, writes }) => row(`epoch ${epoch}`, countWrites(writes)));
  if (scenario.writes === undefined) return summarize(history.slice(zoo.servers.size > 3 ? -2 : -3));
  const named = scenario.writes.slice(0, history[0]?.writes).map((name) => row(name, ''));
  return [...named, ...summarize(history.filter(({ epoch, writes }) => epoch > 1 && writes > 0).slice(-1))];
}

export function linksAt(frame: ElectionFrame): Link[] {
  return frame.servers.flatMap((a, position) =>
    frame.servers.slice(position + 1).map((b): Link => {
      const [from, to] = [machineOf(a), machineOf(b)];
      const isUp = a.state !== 'down' && b.state !== 'down';
      return { from, to, state: isCut(frame, from, to) ? 'cut' : isUp ? 'connected' : 'idle' };
    }),
  );
}
