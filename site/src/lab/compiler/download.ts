/** Loads the TypeScript compiler into a worker. */
import { download } from '../../download';
import { ModuleLoader } from '../runtime/module-loader';
import type { CompilerBundle, SourceFiles } from './protocol';

export type LoadedCompiler = typeof import('./main') & { readonly files: SourceFiles };

export async function downloadCompiler(): Promise<LoadedCompiler> {
  const { code, files } = await download<CompilerBundle>('lab-compiler');
  return { ...new ModuleLoader({ code }).require<typeof import('./main')>('code'), files };
}
