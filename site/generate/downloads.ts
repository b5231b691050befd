/** Writes the data that the book's pages download when the reader needs it: traces, listings, stories, and what the labs' editors run. */
import { allHandlers } from '../../simulator/player/handlers/handler-table';
import { bundleCompiler } from './lab-compiler';
import { compileLibrary } from './lab-library';
import { writeData } from './output';
import { extractStepCode } from './step-code';
import { writeStories } from './stories';
import { writeTraces } from './traces';

export async function writeDownloads(outDir: string): Promise<void> {
  writeData(outDir, 'step-code', extractStepCode(allHandlers));
  await writeTraces(outDir);
  const library = await compileLibrary();
  writeData(outDir, 'lab-library', library.shared);
  for (const [folder, modules] of library.labs) writeData(outDir, `lab-checks/${folder}`, modules);
  writeData(outDir, 'lab-compiler', await bundleCompiler());
  // A simulated run forbids real timers, so nothing else may be in progress.
  await writeStories(outDir);
}
