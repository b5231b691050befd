/** The repository's location, and the arguments for running its TypeScript in a child process. */
import { fileURLToPath } from 'node:url';

/** The directory that contains package.json. */
export const repositoryRoot = fileURLToPath(new URL('..', import.meta.url));

/** Arguments that let `node` run a .ts file. The working directory must be `repositoryRoot`. */
export const TSX_ARGS = ['--import', 'tsx'] as const;
