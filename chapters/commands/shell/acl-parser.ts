/** Access control lists as people type them: `world:anyone:r,digest:ann:hash=:cdrwa`. */
import type { ACL } from '#05-jute/records/data.js';
import { formatPerms, PERMISSION_LETTERS } from '#06-network-protocol/znode/acls.js';
import { CommandLineError } from '#commands/shell/command-line.js';

/**
 * @throws {CommandLineError} Apache's shell leaves out what it can't read, and sets the rest
 * @apache cli.AclParser
 */
export function parseAcl(text: string): ACL[] {
  return text.split(',').map(parseAclEntry);
}

/** @throws {CommandLineError} */
export function parseAclEntry(entry: string): ACL {
  // There may be colons in the middle: a digest has one, an address of IPv6 many.
  const [, scheme, id, letters] = /^([^:]*):(.*):([^:]*)$/s.exec(entry) ?? [];
  const perms = [...(letters ?? '?')].map(
    (letter) => PERMISSION_LETTERS[letter as keyof typeof PERMISSION_LETTERS] ?? Number.NaN,
  );
  const mask = perms.reduce((all, bit) => all | bit, 0);
  if (scheme === undefined || id === undefined || perms.some(Number.isNaN)) {
    throw new CommandLineError(
      `${entry} is no entry of an ACL. One has the form scheme:id:permissions, with some of the letters cdrwa: world:anyone:r`,
    );
  }
  return { perms: mask, id: { scheme, id } };
}

/** One that `parseAclEntry` reads. */
export const formatAclEntry = ({ perms, id }: ACL): string => `${id.scheme}:${id.id}:${formatPerms(perms)}`;
