/** Writes files into the built site, and reads them back. */
import { mkdirSync, readFileSync, writeFileSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { gunzipSync, gzipSync } from 'node:zlib';

/** The file that `download(name)` reads (src/download.ts), relative to the site. */
export const dataFile = (name: string): string => `data/${name}.json.gz`;

export function writeData(outDir: string, name: string, data: unknown): void {
  writeFile(join(outDir, dataFile(name)), gzipSync(JSON.stringify(data)));
}

export function readData<Data>(outDir: string, name: string): Data {
  return JSON.parse(gunzipSync(readFileSync(join(outDir, dataFile(name)))).toString());
}

/** @param page a URL path without the base path, such as `/api/zoowalk/` */
export const htmlFile = (outDir: string, page: string): string => join(outDir, page, 'index.html');

export function writeFile(file: string, contents: string | Uint8Array): void {
  mkdirSync(dirname(file), { recursive: true });
  writeFileSync(file, contents);
}
