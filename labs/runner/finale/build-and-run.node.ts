/** The play with servers that are made of files of learners. */
import type { Lab, Workspace } from '../project.node.js';
import { buildServer } from './build-server.node.js';
import { type Cast, type Proof, play } from './failover-run.node.js';
import { otherPeoplesClients, yourClient } from './writers.node.js';

export interface Circumstances extends Pick<Cast, 'stepLimitMs'> {
  /** Whether clients of other people take part. */
  readonly hasGuests: boolean;
}

/**
 * @param labs whose files are taken from the learner
 * @throws {LabError} (as a rejection) they can't be put together
 * @throws {BrokenPromise} (as a rejection)
 */
export async function playWith(
  workspace: Workspace,
  labs: readonly Lab[],
  { stepLimitMs, hasGuests }: Circumstances,
  tell?: (line: string) => void,
): Promise<Proof> {
  using server = await buildServer(workspace, labs);
  const hasOwnClient = labs.some(({ manifest }) => manifest.isOfClient);
  const writers: Cast['writers'] = (servers) => [
    ...(hasOwnClient ? [yourClient(server.client, servers)] : []),
    ...(hasGuests ? otherPeoplesClients(servers) : []),
  ];
  // Not before it is over may the files go.
  return await play({ program: server.program, writers, stepLimitMs }, tell);
}
