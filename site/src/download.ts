/** Reads the files that the programs in generate/ write into data/. It works in a page and in a worker. */
import { gunzipSync, strFromU8 } from 'fflate';

declare const __webpack_public_path__: string;

/** What `npm run site` answers for a file that it has not built yet. */
const PENDING_STATUS = 202;
const RETRY_MS = 1000;
const GZIP_MAGIC = 0x1f;

export class NotFoundError extends Error {
  override readonly name = 'NotFoundError';
}

/**
 * @param name the path below data/, without the extension
 * @param onPending is called while the file is still being built
 */
export async function download<Data>(name: string, onPending?: () => void): Promise<Data> {
  for (;;) {
    // The name has no content hash, so a cached copy must be revalidated.
    const response = await fetch(`${__webpack_public_path__}data/${name}.json.gz`, { cache: 'no-cache' });
    if (response.status === 404) throw new NotFoundError('status 404');
    if (!response.ok) throw new Error(`status ${response.status}`);
    const bytes = new Uint8Array(await response.arrayBuffer());
    // Some hosts declare the compression, and then the browser has undone it.
    if (response.status !== PENDING_STATUS)
      return JSON.parse(strFromU8(bytes[0] === GZIP_MAGIC ? gunzipSync(bytes) : bytes));
    onPending?.();
    await new Promise((resolve) => setTimeout(resolve, RETRY_MS));
  }
}
