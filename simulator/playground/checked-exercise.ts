/**
 * An exercise whose text states what happens. A step counts only if it has the result that it has in a run of nothing but
 * the steps. Anything that the exercise does not involve, such as a znode of the reader's own, may differ.
 */
import { isSameAction } from '#simulator/playground/exercises.js';
import { Playground } from '#simulator/playground/playground.js';
import type { Action, PlaygroundLink } from '#simulator/playground/playground-link.js';
import type { Completion } from '#simulator/playground/terminal.js';

export interface ExerciseProgress {
  readonly taken: number;
  /** Why the reader's run has not reached the result of the next step; null if it still can. */
  readonly difference: string | null;
}

/** By subject: "The znode /a" is "persistent". */
type Facts = ReadonlyMap<string, string>;

/** Of one action. */
interface Result {
  readonly before: Facts;
  readonly after: Facts;
  readonly output: Facts;
}

export class CheckedExercise {
  readonly playground: Playground;
  progress: ExerciseProgress = { taken: 0, difference: null };
  private readonly steps: readonly (Result & Action)[];

  static async open(link: PlaygroundLink, actions: readonly Action[]): Promise<CheckedExercise> {
    const model = await Playground.open(link);
    const steps = [];
    for (const action of actions) steps.push({ ...action, ...(await perform(model, action)) });
    return new CheckedExercise(await Playground.open(link), steps);
  }

  private constructor(playground: Playground, steps: readonly (Result & Action)[]) {
    this.playground = playground;
    this.steps = steps;
  }

  async act(action: Action): Promise<Completion> {
    const { taken, difference } = this.progress;
    const step = this.steps[taken];
    if (action.kind !== 'type' || step === undefined) return this.playground.act(action);
    const got = await perform(this.playground, action);
    // Only a change can remove a difference.
    if (difference !== null && [...got.before].join() === [...got.after].join()) return [[], ''];
    const differences = (['after', 'output'] as const).flatMap((part) =>
      this.steps
        .flatMap((each) => [...each[part].keys()])
        .map((subject) => ({ subject, found: got[part].get(subject), expected: step[part].get(subject) }))
        .filter(({ found, expected }) => found !== expected),
    );
    // A command of the reader's own may print anything, and leave the step to be done.
    const wrong = differences.find(
      ({ subject }) =>
        isSameAction(action, step) ||
        ![step.before, step.after].some((facts) => facts.get(subject) === got.after.get(subject)),
    );
    this.progress = {
      taken: differences.length === 0 ? taken + 1 : taken,
      difference: wrong
        ? `${wrong.subject} should be ${wrong.expected ?? 'absent'}, but it is ${wrong.found ?? 'absent'}.`
        : null,
    };
    return [[], ''];
  }
}

async function perform(playground: Playground, action: Action): Promise<Result> {
  const before = stateOf(playground);
  const earlier = new Set(playground.view().shells.flatMap(({ lines }) => lines));
  await playground.act(action);
  const output = new Map<string, string>();
  for (const { name, lines } of playground.view().shells) {
    for (const { kind, text } of lines.filter((line) => !earlier.has(line))) {
      // An event's zxid depends on the reader's other writes.
      const type = kind === 'event' ? /type:(\w+)/.exec(text)?.[1] : undefined;
      if (type?.startsWith('Node')) output.set(`The notification for ${name}`, type);
      else if (kind !== 'command' && kind !== 'event') output.set(`The output of ${name}`, `"${text}"`);
    }
  }
  return { before, after: stateOf(playground), output };
}

function stateOf(playground: Playground): Facts {
  const { znodes = [], watches = [] } = playground.view().servers[0]?.view ?? {};
  const facts = new Map<string, string>();
  for (const { path, owner, data } of znodes)
    facts.set(
      `The znode ${path}`,
      `${owner ? `ephemeral (owned by ${owner})` : 'persistent'} with ${data ? `the data ${data}` : 'no data'}`,
    );
  for (const { path, client } of watches) facts.set(`The watch of ${client} on ${path}`, 'set');
  return facts;
}
