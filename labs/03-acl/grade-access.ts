/** Identities, ACL builders and other fixtures for the checks of lab 03. */
import { AccessControl, type AccessSettings, type Identities } from '#03-acl/access-control.js';
import { generateDigest, ipIdentity } from '#03-acl/auth-providers.js';
import type { ACL, Id } from '#05-jute/records/data.js';
import { errorCodeName, KeeperException } from '#06-network-protocol/error-codes.js';
import { withDefaults } from '#07-standalone-startup/config/server-settings.js';
import type { Attempt } from '../runner/checks/attempt.js';
import { withDisplayName } from '../runner/report/format-value.js';

export const login = (name: string): Id => ({ scheme: 'digest', id: generateDigest(`${name}:secret`) });
export const network = (id: string): Id => ({ scheme: 'ip', id });
export const ANYONE: Id = { scheme: 'world', id: 'anyone' };
/** Stands for the client that sends the ACL. */
export const AUTH: Id = { scheme: 'auth', id: '' };

export const entry = (perms: number, id: Id): ACL => ({ perms, id });

/** The identities of a connection from 10.0.0.7 that has authenticated as these users. */
export const clientOf = (...names: readonly string[]): Identities => [ipIdentity('10.0.0.7'), ...names.map(login)];

export const SUPER: Identities = [...clientOf(), { scheme: 'super', id: '' }];

export const SETTINGS: AccessSettings = withDefaults({ dataDir: '/data', clientPort: 0, juteMaxBufferBytes: 600 });

/** @param skipACL as in zoo.cfg */
export function accessControl(attempt: Attempt, skipACL: 'yes' | 'no' = 'no'): AccessControl {
  const description = `skipACL=${skipACL}, jute.maxbuffer=${SETTINGS.juteMaxBufferBytes}`;
  const settings = withDisplayName({ ...SETTINGS, skipAcl: skipACL === 'yes' }, description);
  return attempt.construct('access', AccessControl, settings);
}

/** Returns the result, or the name of the error that a client would receive. */
export function outcomeOf<T>(run: () => T): T | string {
  try {
    return run();
  } catch (error) {
    if (error instanceof KeeperException) return errorCodeName(error.code);
    throw error;
  }
}
