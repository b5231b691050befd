/** The hard cases, with an invented past for two real modules. */
import { describe, expect, test } from 'vitest';
import { unwrittenGaps } from '../grading/unwritten.js';
import { countErrors, projectCompiler } from './project-compiler.node.js';
import { RenameTable } from './rename-table.js';
import { rewrite } from './rewrite.js';

const TABLE = new RenameTable({
  'old/queue': {
    movedTo: 'runtime/fifo',
    names: { Queue: 'Fifo', Watch: '00-introduction/world#Clock' },
    members: { 'Queue.take': 'shift' },
  },
  'old/env': {
    movedTo: '00-introduction/world',
    // `Timer` is a chain, and the two methods of the clock are a swap.
    names: { Env: 'World', Timer: 'Clock', Alarm: 'Timer', Place: 'Address' },
    members: {
      'Env.time': 'clock',
      'Env.after': 'clock.schedule',
      'Timer.later': 'schedule',
      'Timer.wallMs': 'monotonicMs',
      'Timer.monotonicMs': 'wallMs',
      'Alarm.take': 'cancel',
      'Place.name': 'host',
    },
  },
  'old/lab': {
    names: { Box: 'Store', fill: 'load' },
    members: { 'Box.put': 'add', 'Box.things': 'items' },
    locals: { 'fill.n': 'count' },
  },
});

const OLD_IMPORTS = `import { Queue } from '#old/queue.js';
import type { Env, Place } from '#old/env.js';
`;
const NEW_IMPORTS = `import { Fifo } from '#runtime/fifo.js';
import type { World, Address } from '#00-introduction/world.js';
`;

const migrate = (text: string): string => rewrite(text, 'old/lab', TABLE, projectCompiler);

/** Each `«old→new»` in the template marks a change. */
function expectMigration(template: string, [oldImports, newImports] = [OLD_IMPORTS, NEW_IMPORTS]): void {
  const [before, after] = ['$1', '$2'].map((side) => template.replace(/«(.*?)→(.*?)»/gs, side));
  const migrated = migrate(oldImports + before);
  expect(migrated).toBe(newImports + after);
  expect(countErrors(migrated)).toBe(0);
}

describe('members', () => {
  test('one word gets the new name of each type, and keeps it in the types of the learner', () => {
    expectMigration(`export function f(env: «Env→World», queue: «Queue→Fifo»<«Env→World»>, mine: { take(): void }) {
      queue.«take→shift»()?.«time→clock».«later→schedule»(1, () => mine.take()).«take→cancel»();
      return [env.«time→clock».«wallMs→monotonicMs»(), env.«time→clock».«monotonicMs→wallMs»(), f.name];
    }`);
  });

  test('a member that moved into a collaborator', () => {
    expectMigration('export const f = (env: «Env→World») => env.«after→clock.schedule»(1, () => {}).«take→cancel»();');
  });

  test('destructuring, shorthand, string keys and casts', () => {
    expectMigration(`export function f({ «time→clock: time» }: «Env→World», place: «Place→Address», name: string) {
      const { «name→host»: alias, ...rest } = place;
      const part: Pick<«Place→Address», '«name→host»'> = { «name→host: name» };
      const value: «Place→Address»['«name→host»'] = place["«name→host»"] + (place as any).«name→host»;
      return [time, alias, rest, part, value, '«name→host»' in place, { ...place, «name→host»: 'name' }];
    }`);
  });

  test("an untyped literal or a learner's type follows the type that it is used as", () => {
    expectMigration(`interface Mine { «name→host»: string; port: number }
      declare function connect(places: readonly «Place→Address»[]): void;
      export function f(mine: Mine) {
        const list = [{ «name→host»: 'a', port: 1 }];
        const unrelated = { name: 'b' };
        connect(list);
        connect([mine]);
        return list.map((each) => each.«name→host» + mine.«name→host» + unrelated.name);
      }`);
  });

  test("a learner's member gives way to the starter's", () => {
    expectMigration(`export class «Box→Store» {
      private readonly «things→items»: number[] = [];
      «put→add»(thing: number): void { this.«add→add2»(thing); }
      private «add→add2»(thing: number): void { this.«things→items».push(thing); new Set().add(thing); }
    }`);
  });

  test("a learner's member gives way to the base class's", () => {
    expectMigration(`export class Mine extends «Queue→Fifo»<number> {
      override «take→shift»() { return this.«shift→shift2»(); }
      «shift→shift2»() { return super.«take→shift»(); }
    }`);
  });
});

describe('variables', () => {
  test("a learner's name gives way only where it collides", () => {
    expectMigration(`const «load→load2» = 1;
      export function «fill→load»(«n→count»: number) {
        const «count→count2» = «n→count» + «load→load2»;
        const «Fifo→Fifo2» = new «Queue→Fifo»();
        return { «count→count: count2», «n→n: count», queue: «Fifo→Fifo2» };
      }
      export const other = (n: number, count: number, load: number) => n + count + load;`);
  });

  test('an export list exports the new names', () => {
    expectMigration(`const mine = 1; class «Box→Store» {} export { mine as «fill→load», «Box→Store» };`);
  });
});

describe('imports', () => {
  test('aliases, chains, namespaces, import types and re-exports', () => {
    expectMigration(
      `import { type «Timer→Clock», type «Alarm→Timer», type «Place→Address» as Where } from "#«old/env→00-introduction/world».js";
      import * as queues from '#«old/queue→runtime/fifo».js';
      export { «Queue→Fifo as Queue» } from '#«old/queue→runtime/fifo».js';
      const { «Queue→Fifo: Queue» } = queues;
      export const queue: queues.«Queue→Fifo»<«Timer→Clock» | «Alarm→Timer» | Where> = new queues.«Queue→Fifo»();
      export let env: import('#«old/env→00-introduction/world».js').«Env→World»;
      export const loaded = [Queue, (await import('#«old/queue→runtime/fifo».js')).«Queue→Fifo»];`,
      ['', ''],
    );
  });

  test('an export that moved to another module is imported from there', () => {
    expectMigration(
      `import { «Queue, type Watch→Fifo» } from '#«old/queue→runtime/fifo».js';«→\nimport { type Clock } from '#00-introduction/world.js';»
      import type * as all from '#«old/queue→runtime/fifo».js';«→\nimport type * as all2 from '#00-introduction/world.js';»
      export let queue: «Queue→Fifo»<«Watch→Clock» | «all.Watch→all2.Clock»>;`,
      ['', ''],
    );
  });
});

test('comments, strings, line endings and the byte order mark stay', () => {
  const text = (name: string): string => `\ufeff// Box\r\nexport   class ${name}\r\n{ label = 'Box' } /* Box */\r\n`;
  expect(migrate(text('Box'))).toBe(text('Store'));
});

test('an unwritten gap of a released starter is recognized, under its new name', () => {
  const migrated = migrate("class Box { put() {\n  throw new Error('lab 01.2 is not written yet: Box.put');\n} }");
  expect(migrated).toContain("Store.add');");
  expect(unwrittenGaps(migrated)).toEqual(['01.2']);
});

test('a file with errors is migrated as far as possible', () => {
  const broken = 'export function fill(env: Env) {\n  const x: string = env.time.wallMs(;\n  missing.time +';
  expect(migrate(OLD_IMPORTS + broken)).toBe(
    `${NEW_IMPORTS}export function load(env: World) {\n  const x: string = env.clock.monotonicMs(;\n  missing.clock +`,
  );
});
