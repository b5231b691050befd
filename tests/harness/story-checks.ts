/** Checks stories against the runs that they tell, with other seeds, other options and a reader's faults. */
import { expect } from 'vitest';
import { displayName } from '#simulator/player/captions/phrases.js';
import type { RunOptions } from '#simulator/player/stepped-run.js';
import { actionFrameOf } from '#simulator/player/story/action-frame.js';
import type { Story, StoryStep } from '#simulator/player/story/story.js';
import { SeededRandom } from '#simulator/world/seeded-random.js';
import { isExhaustive } from '#tests/harness/test-seed.node.js';

export interface Told<Run> {
  readonly run: Run;
  readonly story: Story;
}

export interface Subject<Run, Action> {
  readonly name: string;
  readonly choices?: Readonly<Record<string, readonly string[]>> | undefined;
  tell(options: RunOptions<Action>): Promise<Told<Run>>;
  /** An action that the page would offer at this frame. */
  randomAction(random: SeededRandom, run: Run, frame: number): Action;
  /** The actions of the page's buttons for each machine at this frame. */
  faults(run: Run, frame: number): Action[];
  /** Returns the statements of the ending that the servers' final state contradicts. It may continue the simulation. */
  untrueOutcomes?(told: Told<Run>, options: RunOptions<Action>): Promise<string[]>;
}

const SAMPLED_FAULTS = 2;

/** A sentence that captions can contain, and what must then be true of the run. */
export type Claim<Run> = readonly [
  pattern: RegExp,
  holds: (groups: readonly string[], step: StoryStep, run: Run) => boolean,
];

/** Checks the captions of many runs, and remembers which claims they have made. */
export class StoryChecker<Run extends { readonly frames: readonly { readonly atMs: number }[] }> {
  private readonly claims: readonly Claim<Run>[];
  private readonly made = new Set<Claim<Run>>();

  constructor(claims: readonly Claim<Run>[]) {
    this.claims = claims;
  }

  /** The patterns that no caption has matched. Their checks have not run, perhaps because a caption was reworded. */
  get unmade(): RegExp[] {
    return this.claims.filter((claim) => !this.made.has(claim)).map(([pattern]) => pattern);
  }

  /** The story as a page shows it at first: it is short, and every step says why it matters. */
  async checkDefault<Action>(
    subject: Subject<Run, Action>,
    seed: number,
    choices: Readonly<Record<string, string>> = {},
  ): Promise<Story> {
    const { story } = await this.check(subject, { seed, choices });
    const captions = story.steps.map(({ what }) => what).join('\n');
    expect(story.steps.length, captions).toBeGreaterThanOrEqual(6);
    expect(story.steps.length, captions).toBeLessThanOrEqual(10);
    expect(
      story.steps.filter(({ why }) => why === '').map(({ what }) => what),
      'steps without a why',
    ).toEqual([]);
    return story;
  }

  /** The default story ends on its point, and that many variations of it stay true. */
  async checkScenario<Action>(
    subject: Subject<Run, Action>,
    seed: number,
    point: string,
    count: number,
  ): Promise<void> {
    expect((await this.checkDefault(subject, seed)).steps.at(-1)?.what).toContain(point);
    await this.checkVariations(subject, count);
    await this.checkFaults(subject, seed);
  }

  /** Injects each fault at each step of the default story. Only the exhaustive run tries more than a sample. */
  async checkFaults<Action>(subject: Subject<Run, Action>, seed: number): Promise<void> {
    const { run, story } = await subject.tell({ seed });
    const all = [...new Set(story.steps.map((step) => actionFrameOf(step, run.frames)))].flatMap((afterFrame) =>
      subject.faults(run, afterFrame).map((action) => ({ afterFrame, action })),
    );
    const random = new SeededRandom(`${subject.name} faults`);
    const tried = isExhaustive ? all : Array.from({ length: SAMPLED_FAULTS }, () => random.pick(all));
    for (const action of tried) await this.check(subject, { seed, actions: [action] });
  }

  /** Each variation has a random seed and options, and is told again after each of up to three actions of a reader. */
  async checkVariations<Action>(subject: Subject<Run, Action>, count: number): Promise<void> {
    for (let index = 0; index < count * (isExhaustive ? 10 : 1); index++) {
      const random = new SeededRandom(`${subject.name} ${index}`);
      const choices = Object.entries(subject.choices ?? {}).map(([name, values]) => [name, random.pick(values)]);
      let options: RunOptions<Action> = { seed: random.integer(1000), choices: Object.fromEntries(choices) };
      let { run, story } = await this.check(subject, options);
      for (let remaining = 1 + random.integer(3), last = -1; remaining > 0; remaining--) {
        const later = story.steps.filter(({ frame }) => frame > last);
        if (later.length === 0) break;
        last = random.pick(later).frame;
        const action = subject.randomAction(random, run, last);
        options = { ...options, actions: [...(options.actions ?? []), { afterFrame: last, action }] };
        ({ run, story } = await this.check(subject, options));
      }
    }
  }

  async check<Action>(subject: Subject<Run, Action>, options: RunOptions<Action>): Promise<Told<Run>> {
    const told = await subject.tell(options);
    const where = `${subject.name} with ${JSON.stringify(options)}`;
    expect(formProblems(told.story), where).toEqual([]);
    const untrue = told.story.steps.flatMap((step) =>
      this.claims.flatMap((claim) => {
        const match = claim[0].exec(`${step.what} ${step.why}`);
        if (match !== null) this.made.add(claim);
        return match === null || claim[1](match.slice(1), step, told.run) ? [] : [`frame ${step.frame}: ${match[0]}`];
      }),
    );
    expect(untrue, `untrue captions in ${where}`).toEqual([]);
    if (options.actions?.length) {
      expect(told.story.steps.at(-1)?.what, where).not.toMatch(/^The program /);
      expect((await subject.untrueOutcomes?.(told, options)) ?? [], `untrue ending in ${where}`).toEqual([]);
    }
    return told;
  }
}

/** A verb in the present tense, other than those that describe a state or the fault itself. */
const ACTIVE_VERB = String.raw`(?:still |now |only )?(?!(?:is|was|has|as|loses|lacks|does not)\b)[a-z]+s\b`;

/** The machines that are down at both steps, as captions name them. */
function wasDown(step: StoryStep, previous: StoryStep | undefined): string[] {
  const downAt = (at: StoryStep | undefined): string[] =>
    at?.scene.cards.flatMap(({ name, state }) => (state === 'down' ? name : [])) ?? [];
  const names = downAt(step).filter((name) => downAt(previous).includes(name));
  return names.map((name) => (name === 'server' ? 'the server' : displayName(name)));
}

function formProblems({ steps }: Story): string[] {
  const namesOf = (step: StoryStep | undefined): string[] => step?.scene.cards.map(({ name }) => name) ?? [];
  const names = namesOf(steps[0]);
  return steps.flatMap((step, index) => {
    const { what, why, kind, frame, scene, arrows, focus } = step;
    const mentioned = [...focus, ...[...arrows, ...scene.links].flatMap(({ from, to }) => [from, to])];
    const rules = {
      'only the first step asks the question': (index === 0) === (kind === 'question' && what.endsWith('?')),
      'only the last step is the ending': (index === steps.length - 1) === (kind === 'ending'),
      'time runs forward': frame >= (steps[index - 1]?.frame ?? 0),
      'the captions are sentences':
        /[.?]"?$/.test(what) && /(^|\."?)$/.test(why) && !/(^| )[ ,.]/.test(`${what} ${why}`),
      'every value is known': !/undefined|NaN|\bnull\b|\[object/.test(JSON.stringify(step)),
      'the cards stay the same': namesOf(step).join() === names.join(),
      'a machine that was already down does nothing': !wasDown(step, steps[index - 1]).some((name) =>
        new RegExp(`(?<!of |when )\\b${name} ${ACTIVE_VERB}`, 'i').test(`${what} ${why}`),
      ),
      'it mentions only machines in the picture': mentioned.every((name) => names.includes(name)),
    };
    return Object.entries(rules).flatMap(([rule, holds]) =>
      holds ? [] : [`"${what} ${why}" breaks the rule: ${rule}`],
    );
  });
}
