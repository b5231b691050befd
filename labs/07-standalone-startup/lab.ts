import { defineLab } from '../runner/manifest.js';

export default defineLab({
  title: 'A fast write path',
  goal: 'Measure a server that is correct but slow, and remove its bottlenecks one by one without losing a write.',
  file: 'sync-request-processor.ts',
  fileChapter: '12-request-processors',
  effortMinutes: [30, 60],
  after: [],
  points: 24,
  fsyncChecks: ['m1', 'm3', 'm4', 'm6', 'm7'],
  gaps: [
    {
      id: '07.1',
      title: 'The first bottleneck',
      hints: [
        'In the timeline of m1, which lane is always busy? How many writes does it handle at a time, and how many are waiting?',
        'An fsync takes just as long for a thousand transactions as for one. Letting them share it is group commit.',
        'In `appendNextBatch`, take all queued requests, but no more than `settings.maxBatchSize` unless that is 0. Append each of them, in order.',
      ],
      slowBody: `const request = this.queued.shift() as R;
this.dependencies.append?.(request);
return [request];`,
    },
    {
      id: '07.2',
      title: 'The second bottleneck',
      hints: [
        'In the timeline of m2, where does the event loop spend its time? A client has 16 writes outstanding. How many replies does it get in one message?',
        'Writing to a socket is a system call, which costs more than applying a write. The next processor only buffers a reply. Which call sends it?',
        'In `forwardBatch`, pass on the whole batch, and then call `onBatchDone` once.',
      ],
      slowBody: `try {
  for (const request of batch) {
    this.next.process(request);
    this.dependencies.onBatchDone();
  }
} catch (error) {
  this.fail(error);
}`,
    },
    {
      id: '07.3',
      title: 'Latency on an idle server',
      hints: [
        'In the timeline of m3, a write is in the queue while the disk is idle. What is it waiting for?',
        'A timer cannot be shorter than a millisecond. Not waiting at all fails m4: the first write of the burst gets an fsync to itself, and the others wait for two.',
        'In `scheduleFlush`, use `clock.atEndOfTurn`. It runs once the server has read every request that has already arrived, and waits for no others.',
      ],
      slowBody: `if (this.isScheduled || this.flushStartMs !== null) return;
this.isScheduled = true;
this.dependencies.clock.schedule(1, () => this.flush());`,
    },
    {
      id: '07.4',
      title: 'The last bottleneck',
      hints: [
        'In the timeline of m5, no lane is always busy. What does the disk do while the server applies a batch and replies? Is the queue empty then? (If there are far fewer than 16 replies per message or 200 writes per fsync, go back to the first two gaps.)',
        'The disk and the event loop can work at the same time. The next batch does not depend on the replies to the last one.',
        'In `onFlushed`, reset `flushStartMs` and return if the processor has stopped. Then call `startNextFlush` before `forwardBatch`.',
      ],
      slowBody: `if (!this.isStopped) this.forwardBatch(batch);
this.flushStartMs = null;
if (!this.isStopped) this.startNextFlush();`,
    },
  ],
});
