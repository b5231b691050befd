/**
 * Restricts an admin server that runs only because it is on by default. Its operator may not know about the port, so
 * other machines get what probes and monitors need, but no way around the ACLs or the four-letter word whitelist.
 * Apache's server has no such restriction.
 */
import type { ZooKeeperServer } from '#07-standalone-startup/zookeeper-server.js';
import {
  type AdminCommand,
  type AdminRequest,
  type CommandResponse,
  ownsRoot,
} from '#26-monitoring/admin/admin-command.js';

/** These reveal paths, session IDs or the environment, or change the server's state. */
const SENSITIVE_WORDS = ['cons', 'dump', 'wchc', 'wchp', 'envi', 'crst', 'srst', 'orst', 'stmk'];

const REFUSAL: CommandResponse = {
  status: 403,
  error: 'This command is available only from localhost: set admin.enableServer=true to allow other hosts',
};

/** @param whitelist the four-letter words that anyone can send to the client port */
export function restrictRemoteCallers(command: AdminCommand, whitelist: readonly string[]): AdminCommand {
  const { names, requiresAuth = false, runWhenNotServing } = command;
  const isSensitive =
    !whitelist.includes('*') && names.some((name) => SENSITIVE_WORDS.includes(name) && !whitelist.includes(name));
  // Under an open root ACL, any made-up password is authorized.
  const isUnprotected = (server: ZooKeeperServer): boolean => requiresAuth && ownsRoot(server, []);
  return {
    ...command,
    run: (server, request) =>
      !request.isLocal && (isSensitive || isUnprotected(server)) ? REFUSAL : command.run(server, request),
    ...(runWhenNotServing && {
      runWhenNotServing: (request: AdminRequest) =>
        !request.isLocal && isSensitive ? REFUSAL : runWhenNotServing(request),
    }),
  };
}
