/** The worker that runs the book's own code. */
import type { WorkerRequest } from './requests';
import { answerRequest } from './requests';

addEventListener('message', async ({ data }: MessageEvent<WorkerRequest>) => postMessage(await answerRequest(data)));
