/** Writes the data that the book's pages download when the reader needs it: traces, listings, stories, and what the labs' editors run. */
import { allHandlers } from '../../simulator/player/handlers/handler-table';
import { allPages } from '../book';
import { deferredFileOf, renderDiagramsIn } from '../plugins/diagrams/deferred';
import { readProjectFile } from '../project-file';
import { bundleCompiler } from './lab-compiler';
import { compileLibrary } from './lab-library';
import { renameIndex } from './lab-migration';
import { writeData } from './output';
import { extractStepCode } from './step-code';
import { writeStories } from './stories';
import { writeTraces } from './traces';

export async function writeDownloads(outDir: string): Promise<void> {
  // The diagrams come first, because another thread draws them.
  await Promise.all([...allPages().map((page) => writeDiagrams(outDir, page)), writeCode(outDir)]);
  // A simulated run forbids real timers, so nothing else may be in progress.
  await writeStories(outDir);
}

async function writeDiagrams(outDir: string, page: string): Promise<void> {
  const file = deferredFileOf(page);
  if (file === null) return;
  const svgs = await renderDiagramsIn(readProjectFile(page)).catch((error: Error) => {
    throw new Error(`${page}: Mermaid cannot draw a diagram. ${error.message}`);
  });
  if (svgs.length > 0) writeData(outDir, file, svgs);
}

async function writeCode(outDir: string): Promise<void> {
  writeData(outDir, 'step-code', extractStepCode(allHandlers));
  await writeTraces(outDir);
  const library = await compileLibrary();
  writeData(outDir, 'lab-library', library.shared);
  for (const [folder, modules] of library.labs) writeData(outDir, `lab-checks/${folder}`, modules);
  writeData(outDir, 'lab-renames', renameIndex());
  writeData(outDir, 'lab-compiler', await bundleCompiler());
}
