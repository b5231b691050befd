/** Starts workers that run a student's code. The code of the chapters is downloaded once, when the first one is needed. */
import type { LabProgram, Modules } from './runtime/library';
import type { LabRequest } from './runtime/worker';

let library: Promise<Modules> | null = null;

/** @returns a function that starts a new worker with this source */
export async function prepareWorker(lab: LabProgram, source: string): Promise<() => Worker> {
  library ??= downloadLibrary();
  const request: LabRequest = { kind: 'load', library: await library, lab, source };
  return () => {
    const worker = new Worker(new URL('./runtime/worker.ts', import.meta.url));
    worker.postMessage(request);
    return worker;
  };
}

async function downloadLibrary(): Promise<Modules> {
  try {
    const response = await fetch(new URL('@lab-library', import.meta.url));
    if (!response.ok) throw new Error(`status ${response.status}`);
    return await response.json();
  } catch (error) {
    library = null;
    throw new Error(
      `The grader could not be downloaded (${(error as Error).message}). Check your connection, or reload the page.`,
    );
  }
}
