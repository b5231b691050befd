/** Writes the grades of a class. students.node.ts knows these names, so that a second run skips the files. */
import { lstatSync, mkdirSync, readFileSync, renameSync, statSync, writeFileSync } from 'node:fs';
import { basename, dirname, join } from 'node:path';
import { ensureDir, LabError } from '../project.node.js';
import { formatCsv, type GradeRow } from './grades.js';
import { stemOf } from './student-files.node.js';

/** The class's directory itself, or `submissions-grades` next to `submissions.zip`. */
export const defaultOutDir = (path: string): string =>
  statSync(path, { throwIfNoEntry: false })?.isFile() ? join(dirname(path), `${stemOf(basename(path))}-grades`) : path;

/** Excel reads a CSV file without it in the local code page, and a script reads it as part of the first column's name. */
const BYTE_ORDER_MARK = '\ufeff';

/** Invariant: it overwrites only what it has written itself. Any other file may hold a teacher's corrections. */
export class GradeFiles {
  /** The directories to which such files were moved. */
  readonly earlierDirs: string[] = [];
  private readonly dir: string;
  private readonly written = new Map<string, Buffer>();

  constructor(dir: string) {
    this.dir = dir;
  }

  /** @returns the error if a file cannot be written, after writing the others */
  write(rows: readonly GradeRow[]): LabError | null {
    const csv = formatCsv(rows);
    const files = {
      'grades.csv': csv,
      'grades.json': `${JSON.stringify(rows, null, 2)}\n`,
      'grades-excel.csv': BYTE_ORDER_MARK + csv,
    };
    let earlierDir: string | null = null;
    const errors = Object.entries(files).flatMap(([name, text]) => {
      const path = join(this.dir, name);
      try {
        ensureDir(this.dir);
        if (exists(path) && !this.written.get(name)?.equals(readFileSync(path))) {
          earlierDir ??= this.createEarlierDir();
          renameSync(path, join(earlierDir, name));
        }
        writeFileSync(path, text);
        this.written.set(name, Buffer.from(text));
        return [];
      } catch (error) {
        return [`Cannot write ${name}: ${(error as Error).message}`];
      }
    });
    if (errors.length === 0) return null;
    return new LabError(`${errors.join('\n')}\nClose the file if it is open, or choose another directory with --out.`);
  }

  private createEarlierDir(): string {
    for (let number = 1; ; number++) {
      const dir = join(this.dir, `grades-before-${number}`);
      if (exists(dir)) continue;
      mkdirSync(dir);
      this.earlierDirs.push(dir);
      return dir;
    }
  }
}

/** Also true of a broken link. */
const exists = (path: string): boolean => lstatSync(path, { throwIfNoEntry: false }) !== undefined;
