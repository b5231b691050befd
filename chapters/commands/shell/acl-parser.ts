/** The parser for the shell's ACL syntax: `world:anyone:r,digest:ann:hash=:cdrwa`. */
import type { ACL } from '#05-jute/records/data.js';
import { formatPerms, PERMISSION_LETTERS } from '#06-network-protocol/znode/acls.js';
import { CommandLineError } from '#commands/shell/command-line.js';
import { checkedText } from '#commands/shell/data-format.js';

/**
 * @throws {CommandLineError} if any entry is invalid. Apache's shell skips invalid entries and applies the rest.
 * @apache cli.AclParser
 */
export function parseAcl(text: string): ACL[] {
  return text.split(',').map(parseAclEntry);
}

/** @throws {CommandLineError} if the entry is invalid */
export function parseAclEntry(entry: string): ACL {
  // The ID may contain colons: a digest has one, and an IPv6 address has several.
  const [, scheme, id, letters] = /^([^:]*):(.*):([^:]*)$/s.exec(checkedText(entry)) ?? [];
  const perms = [...(letters ?? '?')].map(
    (letter) => PERMISSION_LETTERS[letter as keyof typeof PERMISSION_LETTERS] ?? Number.NaN,
  );
  const mask = perms.reduce((all, bit) => all | bit, 0);
  if (scheme === undefined || id === undefined || perms.some(Number.isNaN)) {
    throw new CommandLineError(
      `Invalid ACL entry: ${entry}. Use scheme:id:permissions, with permissions from the letters cdrwa, such as world:anyone:r`,
    );
  }
  return { perms: mask, id: { scheme, id } };
}

/** The inverse of `parseAclEntry`. */
export const formatAclEntry = ({ perms, id }: ACL): string => `${id.scheme}:${id.id}:${formatPerms(perms)}`;
