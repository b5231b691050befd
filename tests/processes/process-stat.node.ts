/** Reads processes' CPU time and memory from Linux's /proc. The results are null on systems without /proc. */
import { existsSync, readdirSync, readFileSync } from 'node:fs';

/** The kernel's unit of CPU time (USER_HZ), which is 100 on every Linux that Node supports. */
const TICKS_PER_SECOND = 100;
/** Where `utime` and `cutime` are, counted from the field after the command name. The system time follows each. */
const OWN_TIME_FIELD = 11;
const CHILDREN_TIME_FIELD = 13;

/** Returns the processes' total user and system CPU time, across all threads. */
export const cpuSecondsOf = (pids: readonly number[]): number | null => sumOf(pids, readCpuSeconds);

/** Returns the CPU time of the threads that compile code in a JVM. It is 0 for any other process. */
export const compilerSecondsOf = (pids: readonly number[]): number | null => sumOf(pids, readCompilerSeconds);

/** Returns the CPU time of this process's children that have ended, including that of their own children. */
export const endedChildrenCpuSeconds = (): number | null => readCpuSeconds(process.pid, CHILDREN_TIME_FIELD);

/** Returns the processes' total resident set size. */
export const rssBytesOf = (pids: readonly number[]): number | null => sumOf(pids, readRssBytes);

function sumOf(pids: readonly number[], read: (pid: number) => number | null): number | null {
  return pids.reduce<number | null>((sum, pid) => {
    const value = read(pid);
    return sum === null || value === null ? null : sum + value;
  }, 0);
}

function readCpuSeconds(pid: number, field: number = OWN_TIME_FIELD): number | null {
  const stat = readProc(`/proc/${pid}/stat`);
  return stat === null ? null : parseCpuSeconds(stat, field);
}

function readCompilerSeconds(pid: number): number | null {
  const threads = `/proc/${pid}/task`;
  if (!existsSync(threads)) return null;
  return readdirSync(threads)
    .map((id) => readProc(`${threads}/${id}/stat`) ?? '')
    .filter((stat) => /\(C[12] Compiler/.test(stat))
    .reduce((sum, stat) => sum + parseCpuSeconds(stat, OWN_TIME_FIELD), 0);
}

function parseCpuSeconds(stat: string, field: number): number {
  // The second field is the command name in parentheses and may contain spaces, so count from its end.
  const fields = stat.slice(stat.lastIndexOf(')') + 2).split(' ');
  const [userTicks, systemTicks] = [Number(fields[field]), Number(fields[field + 1])];
  return (userTicks + systemTicks) / TICKS_PER_SECOND;
}

function readRssBytes(pid: number): number | null {
  const status = readProc(`/proc/${pid}/status`);
  const kilobytes = status && /^VmRSS:\s+(\d+) kB$/m.exec(status)?.[1];
  return kilobytes ? Number(kilobytes) * 1024 : null;
}

function readProc(path: string): string | null {
  try {
    return readFileSync(path, 'latin1');
  } catch {
    return null;
  }
}
