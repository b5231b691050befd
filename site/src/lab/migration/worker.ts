/** Migrates one file, and replies with its text, or with null after a failure. */
import { addWatchEntries } from '../../../../labs/runner/migration/compat/watch-entries';
import { possibleEditions } from '../../../../labs/runner/migration/edition';
import { createTables } from '../../../../labs/runner/migration/rename-table';
import { ModuleLoader } from '../runtime/module-loader';
import type { CompilerBundle, MigrationRequest, RenameIndex } from './protocol';

addEventListener('message', async ({ data }: MessageEvent<MigrationRequest>) => {
  postMessage(await migrateText(data).then(addWatchEntries, () => null));
});

async function migrateText({ text, lab, origin }: MigrationRequest): Promise<string> {
  const index = await download<RenameIndex>(new URL('@lab-renames', import.meta.url));
  const tables = createTables(index.releases);
  const editions = possibleEditions(text, lab, tables, (module) => index.imports[module] ?? [])
    // The first release had no editor, so one of its words in saved work is a coincidence.
    .filter(({ table, isCertain }) => isCertain || origin === 'file' || table !== tables[0]);
  if (editions.length === 0) return text;
  const { code, files } = await download<CompilerBundle>(new URL('@lab-compiler', import.meta.url));
  const { migrate, createCompiler } = new ModuleLoader({ code }).require<typeof import('./in-memory')>('code');
  return migrate(text, lab, editions, createCompiler(files));
}

async function download<Data>(url: URL): Promise<Data> {
  const response = await fetch(url);
  if (!response.ok) throw new Error(`status ${response.status}`);
  return response.json();
}
