/**
 * Loaded with `--import` into a process that runs the learner's file. It profiles while a file named `profiling` exists
 * beside it. It creates `PID.started` there, and renames it to `PID.cpuprofile` once that holds the profile. Node's
 * `--cpu-prof` would need a clean exit, and Windows has no signal to ask for one.
 */
import { existsSync, renameSync, writeFileSync } from 'node:fs';
import { Session } from 'node:inspector';

const POLL_INTERVAL_MS = 200;

const beside = (name: string): URL => new URL(name, import.meta.url);
const pending = beside(`${process.pid}.started`);
const session = new Session();
let isProfiling = false;

function followRequest(): void {
  if (existsSync(beside('profiling')) === isProfiling) return;
  isProfiling = !isProfiling;
  if (isProfiling) {
    session.post('Profiler.start', () => writeFileSync(pending, ''));
  } else {
    session.post('Profiler.stop', (_, { profile }) => {
      writeFileSync(pending, JSON.stringify(profile));
      renameSync(pending, beside(`${process.pid}.cpuprofile`));
    });
  }
}

session.connect();
session.post('Profiler.enable');
followRequest();
setInterval(followRequest, POLL_INTERVAL_MS).unref();
