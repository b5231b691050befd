/** The format in which the build (generate/lab-library.ts) delivers code to a lab's worker. */
import type { LabManifest } from '../../../../labs/runner/manifest';

/** CommonJS code by project path: `chapters/15-fast-leader-election/election-round.js`. */
export type Modules = Readonly<Record<string, string>>;

/** What a worker needs to know about a lab, besides its modules. */
export interface LabProgram {
  /** `15-fast-leader-election`. */
  readonly folder: string;
  readonly manifest: LabManifest;
  /** The files in each of the manifest's `dataDirectories`. */
  readonly directories: Readonly<Record<string, Readonly<Record<string, string>>>>;
}

/** The modules that the worker loads by name, besides a lab's own. */
export const ENTRY_POINTS = {
  grader: 'site/src/lab/runtime/grader.js',
  simulator: 'site/src/components/simulation/requests.js',
  buffer: 'site/src/lab/runtime/node-buffer.js',
} as const;

/** Where the file belongs in a checkout. */
export const learnerPathOf = ({ folder, manifest }: LabProgram): string => `labs/${folder}/${manifest.file}`;
