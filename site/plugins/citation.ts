/** Reads the source files that a page cites, and reports failures with the page's line. */
import { existsSync } from 'node:fs';
import { dirname, join } from 'node:path';
import type { Node } from 'mdast';
import type { VFile } from 'vfile';
import { project, projectPath } from '../book';
import { readProjectFile } from '../project-file';

/**
 * @param file relative to the page's directory
 * @returns the file's text, and its path relative to the project root
 */
export function readCitedFile(page: VFile, file: string): { readonly path: string; readonly text: string } {
  const path = projectPath(join(dirname(page.path), file));
  if (!existsSync(join(project, path))) throw new Error(`cannot find ${path}`);
  return { path, text: readProjectFile(path) };
}

/** Runs `action`, and prefixes any error with the node's location. */
export function atLocation<T>(page: VFile, node: Node, action: () => T): T {
  try {
    return action();
  } catch (error) {
    throw locatedError(page, node, error instanceof Error ? error.message : String(error));
  }
}

export const locatedError = (page: VFile, node: Node, message: string): Error =>
  new Error(`${projectPath(page.path)}, line ${node.position?.start.line}: ${message}`);
