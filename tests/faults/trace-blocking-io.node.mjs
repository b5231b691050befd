/**
 * Makes a server log each synchronous `node:fs` call:
 *
 *     node --import ./trace-blocking-io.node.mjs dist/zoowalk.js server …
 *     BLOCKING renameSync /data/version-2/acceptedEpoch.unfinished
 *
 * This file is JavaScript so that the server runs without a TypeScript loader.
 */
import fs from 'node:fs';
import { syncBuiltinESMExports } from 'node:module';

/** Node's own functions call each other, and writing the report may call one too. */
let isInCall = false;

for (const [name, original] of Object.entries(fs)) {
  if (!name.endsWith('Sync') || typeof original !== 'function') continue;
  const traced = (...args) => {
    if (isInCall) return original(...args);
    isInCall = true;
    try {
      process.stderr.write(`BLOCKING ${name} ${args[0]}\n`);
      return original(...args);
    } finally {
      isInCall = false;
    }
  };
  fs[name] = Object.assign(traced, original);
}

syncBuiltinESMExports();
