import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { project } from './book';

/** Reads a text file by its path below the project root. Lines end with `\n` on every system. */
export const readProjectFile = (path: string): string =>
  readFileSync(join(project, path), 'utf8').replaceAll('\r\n', '\n');
