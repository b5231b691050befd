/**
 * The text by which people name an ensemble: `host:port,host:port/chroot`. A port may be left out, an IPv6 address
 * stands in brackets, and all paths of the client lie below the chroot when there is one. Empty places between
 * commas are skipped: scripts that put lists together leave one at the end.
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
  /** At least one, in the order of the text. */
  readonly addresses: readonly Address[];
  /** A path, or '' when there is none. */
  readonly chroot: string;
}

/** @throws {InvalidArgumentError} when the text is wrong; the message says where and what would be right */
export function parseConnectString(text: string): ConnectString {
  if (typeof text !== 'string') throw connectStringError(text, 'it is no text');
  const slash = text.indexOf('/');
  const servers = (slash === -1 ? text : text.slice(0, slash)).split(',').map((server) => server.trim());
  const nonEmpty = servers.filter((server) => server !== '');
  if (nonEmpty.length === 0) throw connectStringError(text, 'the name of a server is missing');
  return {
    addresses: nonEmpty.map((server) => parseServer(server, text)),
    chroot: slash === -1 ? '' : parseChroot(text.slice(slash), text),
  };
}

/**
 * For a client that is there already.
 * @throws {InvalidArgumentError} also when the text has another chroot
 */
export function parseServerList(chroot: Chroot, text: string): readonly Address[] {
  const parsed = parseConnectString(text);
  if (parsed.chroot !== '' && parsed.chroot !== chroot.prefix) {
    throw new InvalidArgumentError(`the client's chroot is "${chroot.prefix}" and stays so: "${text}" has another one`);
  }
  return parsed.addresses;
}

function parseServer(server: string, text: string): Address {
  const bracketed = /^\[([^\]]+)\](?::(.*))?$/.exec(server);
  if (bracketed) return { host: bracketed[1] as string, port: parsePort(bracketed[2], server, text) };
  const [host = '', port, ...extra] = server.split(':');
  if (host.includes('[') || host.includes(']'))
    throw connectStringError(text, `the brackets of "${server}" don't match`);
  if (extra.length > 0)
    throw connectStringError(text, `an IPv6 address stands in brackets: [${server}]:${DEFAULT_PORT}`);
  if (host === '') throw connectStringError(text, 'the name of a server is missing');
  if (/\s/.test(host)) throw connectStringError(text, `"${host}" is no name of a server`);
  return { host, port: parsePort(port, server, text) };
}

function parsePort(port: string | undefined, server: string, text: string): number {
  if (port === undefined || port === '') return DEFAULT_PORT;
  const number = /^\d{1,5}$/.test(port) ? Number(port) : 0;
  if (number < 1 || number > 65_535)
    throw connectStringError(text, `"${port}" in "${server}" is no port from 1 to 65535`);
  return number;
}

function parseChroot(path: string, text: string): string {
  if (path === '/') return '';
  const reason = validatePath(path);
  if (reason !== null) throw connectStringError(text, `the chroot "${path}" is no path: ${reason}`);
  return path;
}

function connectStringError(text: unknown, problem: string): InvalidArgumentError {
  const formatted = typeof text === 'string' ? `"${text}"` : describeValue(text);
  return new InvalidArgumentError(
    `connect string ${formatted}: ${problem}. Right is, for example, "host1:2181,host2:2181/app".`,
  );
}
