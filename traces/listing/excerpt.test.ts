/** The Java here is our own. marks.node.test.ts reads Apache's. */
import { expect, test } from 'vitest';
import type { Mark } from '../tour.js';
import { excerptOf } from './excerpt.js';
import { checkJavaAnchors, type Listing, listingOf } from './listing.js';

const SHOP = `public class Shop {
    private int stock;

    /** Sells or returns an item. */
    public synchronized void handle(Order order,
                                    Till till) {
        LOG.debug("Order {}",
            order);
        try {
            switch (order.kind) {
            case REFUND: {
                till.open();
                till.pay(order.price);
                till.close();
                break;
            }
            case SALE:
            case GIFT:
                if (stock == 0) { // sold out {
                    order.reject();
                    till.beep();
                    till.beep();
                    return;
                } else {
                    // Before the till, which may block.
                    stock--;
                    ServerMetrics.sales.add(1);
                    till.charge(order.price);
                }
                break;
            }
        } catch (JamException e) {
            till.reset();
            till.beep();
        }
    }

    void restock() {
        stock = 10;
    }
}
`;

function show(listing: Partial<Listing>, rowCount: number, text = SHOP): string[] {
  const whole = { path: 'Shop.java', line: 28, marks: [], folds: [], values: [], ...listing };
  const { lines, rows } = excerptOf(text, whole, { columns: 80, rows: rowCount });
  return rows.map((row) =>
    'label' in row
      ? `(${row.label})`
      : [
          `${row.isMarked ? '*' : ''}${lines[row.line - 1]}`,
          ...row.values.map(({ value }) => value),
          ...row.notes,
        ].join(' | '),
  );
}

test('the executed line keeps its signature and its conditions, and other branches are folded', () => {
  expect(show({}, 0)).toEqual([
    'public synchronized void handle(Order order,',
    '                Till till) {',
    '(logging)',
    '  try {',
    '    switch (order.kind) {',
    '(6 lines)',
    '    case SALE:',
    '    case GIFT:',
    '      if (stock == 0) { // sold out {',
    '(4 lines)',
    '      } else {',
    '(3 lines)',
    '        till.charge(order.price);',
    '      }',
    '      break;',
    '    }',
    '(3 lines)',
    '  }',
    '}',
  ]);
});

test('neighbors and their comments fill the room, but logging and metrics never do', () => {
  const rows = show({}, 24);
  expect(rows.slice(11, 14)).toEqual(['        // Before the till, which may block.', '        stock--;', '(metrics)']);
  expect(rows.join()).not.toContain('REFUND');
  expect(show({}, 99).filter((row) => row.startsWith('('))).toEqual(['(logging)', '(metrics)']);
  expect(show({ folds: [{ from: 11, to: 16, note: null }] }, 99)).toContain('(6 lines)');
});

test('a mark brings its own method along, and its note follows its last line', () => {
  const marks = [
    { from: 12, to: 13, note: 'Why.' },
    { from: 39, to: 39, note: null },
  ];
  const rows = show({ marks }, 0);
  expect(rows.slice(5, 8)).toEqual([
    '    case REFUND: {',
    '*      till.open();',
    '*      till.pay(order.price); | Why.',
  ]);
  expect(rows.slice(-3)).toEqual(['void restock() {', '*  stock = 10;', '}']);
});

test("a value is beside its variable's last use, or else on the executed line", () => {
  const values = ['stock', 'order', 'clerk'].map((root) => ({
    name: root,
    root,
    value: root.toUpperCase(),
    line: null,
  }));
  expect(show({ values }, 99).filter((row) => row.includes('|'))).toEqual([
    '        stock--; | STOCK',
    '        till.charge(order.price); | ORDER | CLERK',
  ]);
});

test('a value skips a branch that did not run, unless a mark claims it', () => {
  const lines = ['function sell(item) {', '  if (isFree) {', '    return give(item);', '  }', '  beep();', '}'];
  const withValue = (marks: Mark[]) => {
    const probe = { file: '', at: 'sell', show: { item: 'item' }, marks };
    const listing = listingOf(probe, { path: 'shop.ts', line: 5, values: { item: 'tea' } }, Number);
    return show(listing, 99, lines.join('\n')).filter((row) => row.includes('|'));
  };
  expect(withValue([])).toEqual(['function sell(item) { | tea']);
  expect(withValue([{ at: '2', values: ['item'] }])).toEqual(['*  if (isFree) { | tea']);
  expect(() => withValue([{ at: '2', values: ['price'] }])).toThrow('"price", which is not in show');
});

test('TypeScript keeps its indentation, and an object ends at its brace', () => {
  const text = "function sell(): void {\n  invariant('open', open);\n  pay({\n    price,\n  });\n  leave();\n}\n";
  expect(show({ path: 'shop.ts', line: 6 }, 0, text)).toEqual([
    'function sell(): void {',
    '(4 lines)',
    '  leave();',
    '}',
  ]);
});

test('a loop whose header has several lines is one statement', () => {
  const lines = ['function sell() {', '  for (', '    let item = next();', '    item;', '    item = next()', '  ) {'];
  const whole = [...lines, '    pay(item);', '  }', '}'];
  expect(show({ path: 'shop.ts', line: 7 }, 0, whole.join('\n'))).toEqual(whole);
});

test('a block that only logs is folded with its closing brace', () => {
  const lines = [
    'void sell() {',
    '    if (LOG.isDebugEnabled()) {',
    '        LOG.debug("");',
    '    }',
    '    pay();',
    '}',
  ];
  expect(show({ line: 5 }, 99, lines.join('\n'))).toEqual(['void sell() {', '(logging)', '  pay();', '}']);
});

test('a condition that follows a closing brace is shown if it is the executed line', () => {
  const lines = ['function sell() {', '  if (isFree) {', ...Array(5).fill('    give();'), '  } else if (pay()) {'];
  const whole = [...lines, ...Array(5).fill('    wrap();'), '  }', '}'];
  expect(show({ path: 'shop.ts', line: 8 }, 0, whole.join('\n'))).toEqual([
    'function sell() {',
    '  if (isFree) {',
    '(5 lines)',
    '  } else if (pay()) {',
    '(7 lines)',
  ]);
});

test.each([
  ['26 stock', 1, []],
  ['25 stock', 1, ['line 25 has no "stock"; line 26 has']],
  ['26 stoc', 1, ['line 26 has no "stoc"; nor has any other']],
  ['39 stock', 4, ['"39 stock" runs past the end of the file']],
])('the anchor %s of %i lines has the problems %j', (at, lines, problems) => {
  expect(checkJavaAnchors({ at: 'Shop.handle', thread: 'main', marks: [{ at, lines }] }, SHOP)).toEqual(problems);
});

test('an anchor cannot quote a statement', () => {
  const folds = [{ at: '26 stock--;' }];
  expect(() => checkJavaAnchors({ at: 'Shop.handle', thread: 'main', folds }, SHOP)).toThrow('one identifier');
});
