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

/**
 * @param id the SVG's ID, and the prefix of the IDs inside it
 * @throws Mermaid's message if the source is invalid
 */
export async function renderDiagram(source: string, id: string): Promise<string> {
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
