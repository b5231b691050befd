/** Finds the faults and repairs in any kind of run. What they mean depends on the system, so its narrator adds that. */
import { byCount, displayName, formatDuration, listNames } from '#simulator/player/captions/phrases.js';
import type { BaseFrame } from '#simulator/player/stepped-run.js';
import { entriesOf, isCut, type Moment, type Recorded } from '#simulator/player/story/moment.js';
import type { Link } from '#simulator/player/story/story.js';

export interface Fault extends Omit<Moment, 'why'> {
  readonly kind: 'crash' | 'kill' | 'restart' | 'freeze' | 'partition' | 'heal';
}

interface Entry {
  readonly kind: string;
  readonly text: string;
  readonly machine?: string;
}

type Pair = readonly [string, string];

/**
 * Successive faults of one kind at the same instant are told together.
 * @param links the links that the picture shows
 */
export function findFaults(run: Recorded<Entry>, links: readonly Pick<Link, 'from' | 'to'>[]): Fault[] {
  const pairs = links.map(({ from, to }): Pair => [from, to]);
  return [...machineFaults(run), ...linkFaults(run, pairs)].sort((a, b) => a.frame - b.frame);
}

function machineFaults(run: Recorded<Entry>): Fault[] {
  const events = entriesOf(run, 'crash', 'kill', 'restart', 'freeze');
  const keys = events.map(({ entry, frame }) => `${entry.text} ${run.frameAt(frame).atMs}`);
  return events.flatMap(({ entry, entryIndex, frame }, index): Fault[] => {
    if (keys[index + 1] === keys[index]) return [];
    const group = events.slice(keys.slice(0, index).findLastIndex((key) => key !== keys[index]) + 1, index + 1);
    const focus = [...new Set(group.flatMap((other) => other.entry.machine ?? []))];
    const predicates = {
      crash: byCount(focus, 'loses power', 'lose power'),
      kill: byCount(focus, 'is killed', 'are killed'),
      restart: byCount(focus, 'restarts', 'restart'),
      freeze: `${byCount(focus, 'pauses', 'pause')} for ${formatDuration(Number(/\d+/.exec(entry.text)))}`,
    };
    return [{ kind: entry.kind, frame, focus, entryIndex, what: `${listNames(focus)} ${predicates[entry.kind]}.` }];
  });
}

function linkFaults(run: Recorded<Entry>, links: readonly Pair[]): Fault[] {
  const cutAt = (frame: BaseFrame): Pair[] => links.filter(([a, b]) => isCut(frame, a, b));
  return run.frames.flatMap((current, frame): Fault[] => {
    const [before, after] = [cutAt(run.frameAt(frame - 1)), cutAt(current)];
    const cut = after.filter((link) => !before.includes(link));
    const healed = before.filter((link) => !after.includes(link));
    const faults: Fault[] = [];
    if (healed.length > 0) {
      const what =
        after.length === 0 ? 'The partition heals.' : `The network reconnects ${describeSides(healed, 'with')}.`;
      faults.push({ kind: 'heal', frame, focus: focusOf(healed), what });
    }
    if (cut.length > 0) {
      const what = `A network partition separates ${describeSides(cut, 'from')}.`;
      faults.push({ kind: 'partition', frame, focus: focusOf(cut), what });
    }
    return faults;
  });
}

/** The machine that all of the links share, or else all their machines. */
function focusOf(links: readonly Pair[]): string[] {
  const machines = [...new Set(links.flat())];
  return machines.length > 2 && machines.some((name) => links.every((link) => link.includes(name)))
    ? machines.filter((name) => links.every((link) => link.includes(name)))
    : machines;
}

/** `zoo3 from zoo1 and zoo2` */
function describeSides(links: readonly Pair[], preposition: string): string {
  const neighborsOf = (name: string): string[] => links.flatMap(([a, b]) => (a === name ? b : b === name ? a : []));
  const [first = ''] = focusOf(links);
  const far = neighborsOf(first);
  const near = [...new Set(links.flat())].filter((name) => !far.includes(name));
  if (near.length * far.length === links.length && near.every((name) => neighborsOf(name).length === far.length))
    return `${listNames(near)} ${preposition} ${listNames(far)}`;
  return links.map(([a, b]) => `${displayName(a)} ${preposition} ${displayName(b)}`).join(', ');
}
