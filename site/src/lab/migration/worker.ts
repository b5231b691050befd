/** Migrates one file, and replies with its text, or with null after a failure. */
import { addWatchEntries } from '../../../../labs/runner/migration/compat/watch-entries';
import { possibleEditions } from '../../../../labs/runner/migration/edition';
import { createTables } from '../../../../labs/runner/migration/rename-table';
import { download } from '../../download';
import { downloadCompiler } from '../compiler/download';
import type { MigrationRequest, RenameIndex } from './protocol';

addEventListener('message', async ({ data }: MessageEvent<MigrationRequest>) => {
  postMessage(await migrateText(data).then(addWatchEntries, () => null));
});

async function migrateText({ text, lab, origin }: MigrationRequest): Promise<string> {
  const index = await download<RenameIndex>('lab-renames');
  const tables = createTables(index.releases);
  const editions = possibleEditions(text, lab, tables, (module) => index.imports[module] ?? [])
    // The first release had no editor, so one of its words in saved work is a coincidence.
    .filter(({ table, isCertain }) => isCertain || origin === 'file' || table !== tables[0]);
  if (editions.length === 0) return text;
  const { migrate, createCompiler, files } = await downloadCompiler();
  return migrate(text, lab, editions, createCompiler(files));
}
