/** The host of the checks in the check process. */
import { readdirSync, readFileSync } from 'node:fs';
import { createRequire } from 'node:module';
import { join } from 'node:path';
import { pathToFileURL } from 'node:url';
import type { CheckHost } from '../checks/host.js';
import type { ProgramFiles } from './check-program.node.js';
import { emitEvent, REFERENCE_URL_SUFFIX } from './events.node.js';
import type { CheckSelection } from './protocol.js';

export const createNodeHost = (files: ProgramFiles, selection: CheckSelection): CheckHost => ({
  selection,
  learnerFile: files.learnerFile,
  emit: emitEvent,
  async loadBothModules() {
    const [learnerModule, referenceModule] = await Promise.all([
      import(pathToFileURL(files.learnerFile).href),
      // The learner's file must not load the reference, so the checks use a secret URL.
      import(pathToFileURL(files.referenceFile).href + REFERENCE_URL_SUFFIX),
    ]);
    return { learnerModule, referenceModule };
  },
  readDirectory(directory) {
    // The process runs in the workspace's root.
    const path = join('chapters', directory);
    const entries = readdirSync(path, { withFileTypes: true }).filter(
      (entry) => entry.isFile() && entry.name[0] !== '.',
    );
    return Object.fromEntries(entries.map(({ name }) => [name, readFileSync(join(path, name), 'utf8')]));
  },
  async transpile(source) {
    // Loaded lazily, because loading TypeScript takes longer than running all the unit checks.
    // With `import`, Node.js would also scan it for its exports.
    const ts: typeof import('typescript') = createRequire(import.meta.url)('typescript');
    const compilerOptions = { module: ts.ModuleKind.CommonJS, target: ts.ScriptTarget.ES2022 };
    return ts.transpileModule(source, { compilerOptions }).outputText;
  },
  heapUsedBytes: () => process.memoryUsage().heapUsed,
});
