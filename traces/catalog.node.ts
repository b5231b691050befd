/** Finds a scenario's three files by its name: the tour beside its chapter, the script and the recording. */
import { existsSync, readFileSync, writeFileSync } from 'node:fs';
import { basename, join } from 'node:path';
import { fileURLToPath, pathToFileURL } from 'node:url';
import { globSync } from 'tinyglobby';
import { parseTour } from './parse-tour.js';
import type { Recording } from './recording.js';
import type { Scenario, Script } from './scenario.js';
import type { Tour } from './tour.js';
import { joinTrace, type Trace } from './trace.js';

const PROJECT = fileURLToPath(new URL('..', import.meta.url));
const TOUR_FILES = globSync('chapters/*/tours/*.yaml', { cwd: PROJECT });

const nameOf = (file: string): string => basename(file, '.yaml');
const recordingFile = (name: string): string => join(PROJECT, `traces/recorded/${name}.json`);
const tours = new Map<string, Tour>();

export const scenarioNames = (): string[] => TOUR_FILES.toSorted(byFileName).map(nameOf);

/** @returns the path from the project's root */
export function tourFile(name: string): string {
  const [file, other] = TOUR_FILES.filter((each) => nameOf(each) === name);
  if (file === undefined)
    throw new Error(`unknown tour "${name}"; chapters/*/tours/ has ${scenarioNames().join(', ')}`);
  if (other !== undefined) throw new Error(`${file} and ${other} have the same name; rename one`);
  return file;
}

/** @returns a name such as `17-leader` */
export const chapterFolderOf = (name: string): string => tourFile(name).split('/')[1] as string;

export function loadTour(name: string): Tour {
  const file = tourFile(name);
  const tour = tours.get(name) ?? parseTour(file, readFileSync(join(PROJECT, file), 'utf8'));
  tours.set(name, tour);
  return tour;
}

export async function loadScenario(name: string): Promise<Scenario> {
  const file = join(PROJECT, `traces/scenarios/${name}.ts`);
  if (!existsSync(file)) throw new Error(`${tourFile(name)} has no script; write traces/scenarios/${name}.ts`);
  const { default: script } = (await import(pathToFileURL(file).href)) as { default: Script };
  return { ...script, ...loadTour(name) };
}

/** @throws {Error} if the recording is missing or out of date */
export function loadTrace(name: string): Trace {
  const tour = loadTour(name);
  const file = recordingFile(name);
  if (!existsSync(file)) throw new Error(`"${name}" has no recording; run: npm run trace ${name} -- --save`);
  return joinTrace(name, tour, JSON.parse(readFileSync(file, 'utf8')) as Recording);
}

export function saveRecording(name: string, recording: Recording): void {
  writeFileSync(recordingFile(name), `${JSON.stringify(recording, null, 1)}\n`);
}

function byFileName(a: string, b: string): number {
  return basename(a) < basename(b) ? -1 : 1;
}
