/** Paths of this checkout's files, so that a test does not depend on the depth of its own folder. */
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';

/** @param parts relative to the project's root */
export const projectPath = (...parts: string[]): string => join(fileURLToPath(import.meta.url), '../../..', ...parts);

/** The built `zoowalk` command. */
export const BUNDLE: string = projectPath('dist/zoowalk.js');

/** The path of one of chapter 20's sample data files, such as `log.1`. */
export const golden = (name: string): string => projectPath('chapters/20-data-files/golden', name);
