/**
 * Gives a server a disk that can stall, without any test hook in the server:
 *
 *     node --import 'file:///…/stall-fsync.node.mjs?marker=/some/file' dist/zoowalk.js server …
 *
 * While the marker file exists, no fsync, fdatasync or write with O_DSYNC completes. A synchronous call blocks the event loop
 * and an asynchronous call stays pending, as on a real disk. A stalled call creates `<marker>.reached`, so the test knows that the fault took effect.
 * While `<marker>.armed` exists, the next synchronous call starts a stall itself: that is the worst moment for one.
 *
 * Outside a stall the calls return at once and flush nothing. A killed process loses nothing from the page cache, so the flush has no
 * effect that this test could observe, and skipping it keeps a busy host disk from adding stalls that nothing scheduled.
 *
 * This file is JavaScript so that the server runs without a TypeScript loader.
 */
import fs from 'node:fs';
import { syncBuiltinESMExports } from 'node:module';
import { setTimeout as sleep } from 'node:timers/promises';

const POLL_MS = 10;
const marker = new URL(import.meta.url).searchParams.get('marker');
if (!marker) throw new Error(`${import.meta.url} needs the path of a marker file: append ?marker=<path>`);

function isStalled() {
  if (!fs.existsSync(marker)) return false;
  fs.writeFileSync(`${marker}.reached`, '');
  return true;
}

async function untilHealed() {
  while (isStalled()) await sleep(POLL_MS);
}

// `fstat` stands in for the flush: it rejects a bad descriptor and runs on the thread pool, as the real call does.
fs.fsync = fs.fdatasync = (fd, callback) => {
  untilHealed().then(() => fs.fstat(fd, (error) => callback(error)));
};

fs.fsyncSync = fs.fdatasyncSync = (fd) => {
  if (fs.existsSync(`${marker}.armed`)) fs.renameSync(`${marker}.armed`, marker);
  while (isStalled()) Atomics.wait(new Int32Array(new SharedArrayBuffer(4)), 0, 0, POLL_MS);
  fs.fstatSync(fd);
};

const { open, write } = fs;
const { O_DSYNC = 0 } = fs.constants;
const writeThroughFds = new Set();

fs.open = (path, flags, ...rest) => {
  if (typeof flags !== 'number' || (flags & O_DSYNC) === 0) return open(path, flags, ...rest);
  const callback = rest.pop();
  open(path, flags & ~O_DSYNC, ...rest, (error, fd) => {
    if (error === null) writeThroughFds.add(fd);
    callback(error, fd);
  });
};

fs.write = (fd, ...rest) => {
  if (!writeThroughFds.has(fd)) return write(fd, ...rest);
  const callback = rest.pop();
  write(fd, ...rest, (...result) => untilHealed().then(() => callback(...result)));
};

const { closeSync } = fs;
fs.closeSync = (fd) => {
  writeThroughFds.delete(fd);
  closeSync(fd);
};

// Node does not export the class FileHandle.
const handle = await fs.promises.open(process.execPath);
const fileHandle = Object.getPrototypeOf(handle);
await handle.close();
fileHandle.sync = fileHandle.datasync = async function () {
  await untilHealed();
  await this.stat();
};

syncBuiltinESMExports();
