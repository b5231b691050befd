/** Turns Mermaid's text into SVG without a browser, in a worker thread that starts with the first diagram. */
import { once } from 'node:events';
import { join } from 'node:path';
import { MessageChannel, type MessagePort, Worker } from 'node:worker_threads';

export interface RenderRequest {
  readonly source: string;
  readonly id: string;
  readonly replyTo: MessagePort;
}

type RenderReply = { readonly svg: string } | { readonly error: string };

let worker: Worker | undefined;
const requested = new Map<string, Promise<string>>();

/**
 * @param number the diagram's position in its page, which makes the IDs in the SVG unique
 * @throws Mermaid's message if the source is invalid
 */
export function renderDiagram(source: string, number: number): Promise<string> {
  const key = `${number} ${source}`;
  const svg = requested.get(key) ?? renderInWorker(source, `diagram-${number}`);
  requested.set(key, svg);
  return svg;
}

async function renderInWorker(source: string, id: string): Promise<string> {
  // The worker has no error listener: if it crashes, so does the build.
  worker ??= new Worker(join(__dirname, 'worker.mjs'));
  // Only a pending reply keeps the process alive.
  worker.unref();
  const { port1: replies, port2: replyTo } = new MessageChannel();
  worker.postMessage({ source, id, replyTo } satisfies RenderRequest, [replyTo]);
  const [reply] = (await once(replies, 'message')) as [RenderReply];
  replies.close();
  if ('error' in reply) throw new Error(reply.error);
  return reply.svg;
}
