/** Builds servers from the learner's files and runs the failover scenario on them. */
import type { Lab, Workspace } from '../project.node.js';
import { buildServer } from './build-server.node.js';
import { type FailoverOptions, type FailoverResult, runFailover } from './failover-run.node.js';
import { startLearnerClient, startThirdPartyClients } from './writers.node.js';

export interface BuildAndRunOptions extends Pick<FailoverOptions, 'stepLimitMs'> {
  readonly withThirdPartyClients: boolean;
}

/**
 * @param labs the labs for which the learner's file is used
 * @throws {LabError} (as a rejection) if the build fails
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
  // Await here, so that the build is not deleted before the run ends.
  return await runFailover({ program: server.program, writers, stepLimitMs }, onProgress);
}
