/** Tests the saved file in tabs that learn of each other's writes late, as those in different processes do. */
import * as fc from 'fast-check';
import { afterEach, expect, test, vi } from 'vitest';
import type { LabData } from '../plugins/lab-editor.js';
import { SavedFile } from '../src/lab/saved-file.js';

const LAB = { folder: '15', starter: '' } as LabData;
const KEY = 'zoowalk.lab.15';

afterEach(() => void vi.unstubAllGlobals());

function openTabs(initial: string | null = null) {
  const storage = { value: initial, isFull: false, writeCount: 0 };
  const inboxes: string[][] = [[], []];
  const tabs = inboxes.map((inbox, index) => {
    let cached = initial;
    const listeners = new Map<string, (event: unknown) => void>();
    const enter = () => {
      vi.stubGlobal('addEventListener', listeners.set.bind(listeners));
      vi.stubGlobal('localStorage', {
        getItem: () => cached,
        setItem(_: string, value: string) {
          if (storage.isFull) throw new Error('QuotaExceededError');
          [cached, storage.value] = [value, value];
          storage.writeCount++;
          inboxes[1 - index]?.push(value);
        },
      });
    };
    enter();
    const file = new SavedFile(LAB);
    return {
      file,
      enter,
      type(text: string) {
        enter();
        file.edit(file.state.text + text);
      },
      receive(count = inbox.length) {
        enter();
        for (const newValue of inbox.splice(0, count)) {
          cached = inbox.length === 0 ? storage.value : newValue;
          listeners.get('storage')?.({ key: KEY, newValue });
        }
      },
      asksBeforeLeaving() {
        const event = new Event('beforeunload', { cancelable: true });
        listeners.get('beforeunload')?.(event);
        return event.defaultPrevented;
      },
    };
  });
  return { storage, tabs: tabs as [(typeof tabs)[0], (typeof tabs)[0]] };
}

test('every keystroke is saved, or is in a tab that asks before it is left', async () => {
  const step = fc.tuple(fc.constantFrom('type', 'receive', 'receive', 'fill'), fc.constantFrom(0, 1));
  await fc.assert(
    fc.property(fc.array(step, { maxLength: 20, size: 'max' }), (steps) => {
      const { storage, tabs } = openTabs();
      const typed: string[] = [];
      for (const [number, [kind, index]] of steps.entries()) {
        if (kind === 'type') tabs[index].type(typed[typed.push(`<${number}>`) - 1] as string);
        else if (kind === 'receive') tabs[index].receive(1);
        else storage.isFull = index === 0;
      }
      for (const tab of tabs) tab.receive();
      const kept = [storage.value, ...tabs.map((tab) => tab.asksBeforeLeaving() && tab.file.state.text)].join();
      expect(typed.filter((text) => !kept.includes(text))).toEqual([]);
    }),
    { numRuns: 1000 },
  );
});

test('tabs that take turns follow each other without a question, and write only their own edits', () => {
  const { storage, tabs } = openTabs();
  for (const tab of [...tabs, ...tabs]) {
    tab.receive();
    tab.type('a');
    tab.type('b');
  }
  tabs[0].receive();
  expect(tabs.map((tab) => [tab.file.state.text, tab.asksBeforeLeaving()])).toEqual(Array(2).fill(['abababab', false]));
  expect(storage.writeCount).toBe(8);
});

test.each(['a', 'b'])('the choice of text %s in one tab ends the conflict in both', (text) => {
  const { storage, tabs } = openTabs();
  tabs[0].type('a');
  tabs[1].type('b');
  for (const tab of tabs) tab.receive();
  expect(tabs.map(({ file }) => file.state.rival)).toEqual(['b', 'a']);
  tabs[0].enter();
  tabs[0].file.choose(text);
  tabs[1].receive();
  expect(tabs.map((tab) => [tab.file.state.text, tab.asksBeforeLeaving()])).toEqual(Array(2).fill([text, false]));
  expect(JSON.parse(storage.value ?? '').source).toBe(text);
});

test('a tab that has missed an event does not write over the text', () => {
  const { storage, tabs } = openTabs();
  vi.stubGlobal('localStorage', { getItem: () => '{"source":"theirs"}', setItem: () => storage.writeCount++ });
  tabs[0].file.edit('mine');
  expect([tabs[0].file.state.rival, storage.writeCount]).toEqual(['theirs', 0]);
});

test('an edit keeps whatever else was stored with the file', () => {
  const released = { source: 'a', namesVersion: '1', original: 'o', hints: { '15.1': 2 }, place: { step: 4 } };
  const { storage, tabs } = openTabs(JSON.stringify(released));
  tabs[0].type('b');
  expect(JSON.parse(storage.value ?? '')).toMatchObject({ ...released, source: 'ab' });
});
