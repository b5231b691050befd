/** Shows how far a write has got on its way to the disk, for scenarios that show the log. */
import type { ScenarioRun } from '#simulator/player/scenario-run.js';
import { entriesOf, firstFrame, type Moment } from '#simulator/player/story/moment.js';
import { SERVER } from '#simulator/player/story/standalone/requests.js';
import { memoryRows, type Picture } from '#simulator/player/story/standalone/scene.js';
import type { Caption, Row } from '#simulator/player/story/story.js';

/** @param label names the transaction: `batch=200`, `create leader` */
const loggedAt = (run: ScenarioRun, label: string, index: number) =>
  run.frameAt(index).log.findLast((transaction) => transaction.label === label);

/** The server's memory, and below it one transaction in its log. */
export const withLogRow = (label: string): Picture => ({
  heading: 'memory and log',
  rows(run, index) {
    const memory = memoryRows(run, index).filter(({ key }) => !key.startsWith('session'));
    const row = (note: string, tone: Row['tone']): Row[] => [
      ...memory,
      { key: 'log', text: `log: ${label}`, note, tone },
    ];
    const logged = loggedAt(run, label, index);
    if (logged) return logged.isDurable ? row('on disk', 'good') : row('not on disk yet', 'pending');
    const wasLogged = run.frames.some((_, other) => other < index && loggedAt(run, label, other));
    return wasLogged ? row('lost', 'removed') : memory;
  },
});

/** The moment at which the server appends the transaction to its log. */
export function appended(run: ScenarioRun, label: string, caption: (isDurable: boolean) => Caption): Moment[] {
  const frame = firstFrame(run, (_, index) => loggedAt(run, label, index) !== undefined);
  if (frame === null) return [];
  const entryIndex = entriesOf(run, 'disk').find((write) => write.frame === frame)?.entryIndex ?? -1;
  const isDurable = loggedAt(run, label, frame)?.isDurable ?? false;
  return [{ kind: 'append', frame, entryIndex, focus: [SERVER], ...caption(isDurable) }];
}
