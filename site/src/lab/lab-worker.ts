/** Starts workers that run a student's code. Each part of the library is downloaded once, when it is first needed. */
import { download } from '../download';
import type { LabProgram, Modules } from './runtime/library';
import type { LabRequest } from './runtime/worker';

const downloads = new Map<string, Promise<Modules>>();

/** @returns a function that starts a new worker with this source */
export async function prepareWorker(lab: LabProgram, source: string): Promise<() => Worker> {
  const [shared, own] = await Promise.all([downloadOnce('lab-library'), downloadOnce(`lab-checks/${lab.folder}`)]);
  const request: LabRequest = { kind: 'load', library: { ...shared, ...own }, lab, source };
  return () => {
    const worker = new Worker(new URL('./runtime/worker.ts', import.meta.url));
    worker.postMessage(request);
    return worker;
  };
}

async function downloadOnce(name: string): Promise<Modules> {
  const modules = downloads.get(name) ?? download<Modules>(name);
  downloads.set(name, modules);
  return modules.catch((error: Error) => {
    downloads.delete(name);
    throw new Error(
      `The grader could not be downloaded (${error.message}). Check your connection, or reload the page.`,
    );
  });
}
