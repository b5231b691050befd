/** The scaling benchmark for lab 5: compile time for files with many classes. */
import { compileJute } from '#05-jute/codegen/compile-files.js';
import { slope } from '../runner/checks/bench-checks.js';

const LINEAR_COST = 'The cost of compiling a file is linear in its length.';

const OPTIONS = { importPrefix: './', command: 'npm run jute' };

const FIELDS = 'ustring path; vector<Id> ids; map<ustring, vector<vector<long>>> sums; long zxid; buffer data;';

function moduleOf(classes: number): string {
  const names = Array.from({ length: classes }, (_, index) => `class C${index} { ${FIELDS} }`);
  return `module m {\nclass Id { ustring scheme; ustring id; }\n${names.join('\n')}\n}`;
}

export default [
  slope({
    gap: '05.3',
    name: 'the cost per class does not grow with the length of the file',
    invariant: LINEAR_COST,
    points: 2,
    unit: 'classes',
    sizes: [200, 800, 3200],
    limit: 1.5,
    prepare: (size) => {
      const text = moduleOf(size);
      return () => void compileJute([{ path: 'm.jute', text }], () => null, OPTIONS);
    },
  }),
];
