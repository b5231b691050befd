/** Collects V8 block coverage. The fuzzer keeps and further mutates inputs that reach new blocks. */
import { Session } from 'node:inspector';

interface Coverage {
  readonly result: readonly {
    readonly scriptId: string;
    readonly url: string;
    readonly functions: readonly {
      readonly ranges: readonly { readonly startOffset: number; readonly endOffset: number; readonly count: number }[];
    }[];
  }[];
}

export class CodeCoverage implements Disposable {
  private readonly session = new Session();
  private readonly isIncluded: (url: string) => boolean;

  /** @param isIncluded selects the files to measure */
  constructor(isIncluded: (url: string) => boolean) {
    this.isIncluded = isIncluded;
    this.session.connect();
    this.session.post('Profiler.enable');
    this.session.post('Profiler.startPreciseCoverage', { callCount: true, detailed: true });
    this.collect();
  }

  /** Returns the blocks executed since the previous call. */
  collect(): Set<string> {
    const blocks = new Set<string>();
    // On the same thread, the callback runs before `post` returns.
    this.session.post('Profiler.takePreciseCoverage', (error: Error | null, coverage: object) => {
      if (error) throw error;
      for (const { scriptId, url, functions } of (coverage as Coverage).result) {
        if (!this.isIncluded(url)) continue;
        for (const { ranges } of functions) {
          for (const { startOffset, endOffset, count } of ranges) {
            if (count > 0) blocks.add(`${scriptId}:${startOffset}:${endOffset}`);
          }
        }
      }
    });
    return blocks;
  }

  [Symbol.dispose](): void {
    this.session.disconnect();
  }
}
