/** The play with servers that are made of files of learners. */
import type { Lab, Workspace } from '../project.node.js';
import { buildServer } from './build-server.node.js';
import { type FailoverOptions, type FailoverResult, runFailover } from './failover-run.node.js';
import { startLearnerClient, startThirdPartyClients } from './writers.node.js';

export interface BuildAndRunOptions extends Pick<FailoverOptions, 'stepLimitMs'> {
  /** Whether clients of other people take part. */
  readonly withThirdPartyClients: boolean;
}

/**
 * @param labs whose files are taken from the learner
 * @throws {LabError} (as a rejection) they can't be put together
 * @throws {GuaranteeViolation} (as a rejection)
 */
export async function buildAndRun(
  workspace: Workspace,
  labs: readonly Lab[],
  { stepLimitMs, withThirdPartyClients }: BuildAndRunOptions,
  onProgress?: (line: string) => void,
): Promise<FailoverResult> {
  using server = await buildServer(workspace, labs);
  const hasLearnerClient = labs.some(({ manifest }) => manifest.isClientSide);
  const writers: FailoverOptions['writers'] = (servers) => [
    ...(hasLearnerClient ? [startLearnerClient(server.client, servers)] : []),
    ...(withThirdPartyClients ? startThirdPartyClients(servers) : []),
  ];
  // Not before it is over may the files go.
  return await runFailover({ program: server.program, writers, stepLimitMs }, onProgress);
}
