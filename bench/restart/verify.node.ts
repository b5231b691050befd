/** Checks that a restarted server has every znode of the restart benchmark, and each session's last acknowledged write. */
import { connect } from '#10-client-cnxn/api/connect.node.js';

const ROOT = '/bench/create';
const UPDATED_PER_SESSION = 100;

/**
 * A session updates the first 100 znodes that it created, round-robin. No other session writes them, so their versions
 * count its updates.
 * @param digits the last two digits of the update's sequence number
 */
export const updatedPath = (session: number, digits = '##'): string => `${ROOT}/${digits}/${session}-000000${digits}`;

/**
 * @param answered the number of updates that each session had acknowledged
 * @throws {Error} (as a rejection) if a write is missing
 */
export async function verifyRecovery(port: number, nodes: number, answered: readonly number[]): Promise<void> {
  const client = await connect(`127.0.0.1:${port}`, { log: { info() {}, warn() {}, error() {} } });
  try {
    const { children: parents } = await client.getChildren(ROOT);
    const stats = await Promise.all(parents.map((parent) => client.exists(`${ROOT}/${parent}`)));
    const found = stats.reduce((sum, stat) => sum + (stat?.numChildren ?? 0), 0);
    if (found !== nodes) throw new Error(`the restarted server has ${found} of ${nodes} znodes`);
    for (const [session, count] of answered.entries()) {
      if (count === 0) continue;
      const path = updatedPath(session, String((count - 1) % UPDATED_PER_SESSION).padStart(2, '0'));
      const expected = Math.ceil(count / UPDATED_PER_SESSION);
      const version = (await client.exists(path))?.version ?? -1;
      if (version < expected) {
        throw new Error(`an acknowledged write was lost: ${path} has version ${version} instead of ${expected}`);
      }
    }
  } finally {
    await client.close();
  }
}
