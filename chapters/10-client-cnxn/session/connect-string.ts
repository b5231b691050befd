/**
 * The parser for connect strings: `host:port,host:port/chroot`. The port and the chroot are optional, and an IPv6
 * address goes in brackets. Empty entries are skipped, because scripts that build the list often leave a trailing
 * comma.
 *
 * @apache client.ConnectStringParser
 */

import type { Address } from '#00-introduction/world.js';
import { validatePath } from '#06-network-protocol/znode/paths.js';
import { InvalidArgumentError } from '#10-client-cnxn/client-errors.js';
import type { Chroot } from '#10-client-cnxn/requests/chroot.js';
import { describeValue } from '#runtime/option-validation.js';

const DEFAULT_PORT = 2181;

export interface ConnectString {
  /** At least one address, in the order given. */
  readonly addresses: readonly Address[];
  /** The chroot path, or '' for none. */
  readonly chroot: string;
}

/** @throws {InvalidArgumentError} if the string is invalid; the message names the problem and gives an example */
export function parseConnectString(text: string): ConnectString {
  if (typeof text !== 'string') throw connectStringError(text, 'it is not a string');
  const slash = text.indexOf('/');
  const servers = (slash === -1 ? text : text.slice(0, slash)).split(',').map((server) => server.trim());
  const nonEmpty = servers.filter((server) => server !== '');
  if (nonEmpty.length === 0) throw connectStringError(text, 'a host name is missing');
  return {
    addresses: nonEmpty.map((server) => parseServer(server, text)),
    chroot: slash === -1 ? '' : parseChroot(text.slice(slash), text),
  };
}

/**
 * Parses a new server list for an existing client.
 * @throws {InvalidArgumentError} if the string is invalid or has a different chroot
 */
export function parseServerList(chroot: Chroot, text: string): readonly Address[] {
  const parsed = parseConnectString(text);
  if (parsed.chroot !== '' && parsed.chroot !== chroot.prefix) {
    throw new InvalidArgumentError(`cannot change the chroot from "${chroot.prefix}": "${text}" has a different one`);
  }
  return parsed.addresses;
}

function parseServer(server: string, text: string): Address {
  const bracketed = /^\[([^\]]+)\](?::(.*))?$/.exec(server);
  if (bracketed) return { host: bracketed[1] as string, port: parsePort(bracketed[2], server, text) };
  const [host = '', port, ...extra] = server.split(':');
  if (host.includes('[') || host.includes(']')) throw connectStringError(text, `"${server}" has mismatched brackets`);
  if (extra.length > 0)
    throw connectStringError(text, `an IPv6 address must be in brackets: [${server}]:${DEFAULT_PORT}`);
  if (host === '') throw connectStringError(text, 'a host name is missing');
  if (/\s/.test(host)) throw connectStringError(text, `"${host}" is not a valid host name`);
  return { host, port: parsePort(port, server, text) };
}

function parsePort(port: string | undefined, server: string, text: string): number {
  if (port === undefined || port === '') return DEFAULT_PORT;
  const number = /^\d{1,5}$/.test(port) ? Number(port) : 0;
  if (number < 1 || number > 65_535)
    throw connectStringError(text, `"${port}" in "${server}" is not a port from 1 to 65535`);
  return number;
}

function parseChroot(path: string, text: string): string {
  if (path === '/') return '';
  const reason = validatePath(path);
  if (reason !== null) throw connectStringError(text, `the chroot "${path}" is not a valid path: ${reason}`);
  return path;
}

function connectStringError(text: unknown, problem: string): InvalidArgumentError {
  const formatted = typeof text === 'string' ? `"${text}"` : describeValue(text);
  return new InvalidArgumentError(
    `invalid connect string ${formatted}: ${problem}. Example: "host1:2181,host2:2181/app".`,
  );
}
