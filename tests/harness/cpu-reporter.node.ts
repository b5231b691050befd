/** A Vitest reporter that prints the test files that took the most CPU time, which is what limits CI. */
import type { Reporter, TestModule } from 'vitest/node';
import { formatTable } from '#runtime/table.js';

declare module 'vitest' {
  interface TaskMeta {
    /** Measured by file-setup.node.ts. On Linux, it includes the processes that the file started. */
    cpuSeconds?: number;
  }
}

const MAX_FILES = 20;
const MIN_SECONDS = 5;

export default class CpuReporter implements Reporter {
  onTestRunEnd(modules: readonly TestModule[]): void {
    const slowest = modules
      .map((module) => ({ path: module.relativeModuleId, seconds: module.meta().cpuSeconds ?? 0 }))
      .filter(({ seconds }) => seconds >= MIN_SECONDS)
      .sort((a, b) => b.seconds - a.seconds)
      .slice(0, MAX_FILES);
    if (slowest.length > 0) console.log('CPU time of the slowest files:');
    const rows = slowest.map(({ path, seconds }) => [`${seconds.toFixed(0)} s`, path]);
    for (const line of formatTable(rows, { align: ['right', 'left'], indent: '  ' })) console.log(line);
  }
}
