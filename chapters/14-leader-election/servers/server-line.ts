/**
 * Parses a server line, such as `server.1=zoo1:2888:3888:participant;2181`.
 *
 *     line    = address { "|" address } [ ";" [ host ":" ] port ]
 *     address = host ":" port ":" port [ ":" role ]
 *     role    = "participant" | "observer"
 *
 * An address has the quorum port and then the election port. The client port follows the `;`. An IPv6 host is in
 * brackets.
 */
import type { Address } from '#00-introduction/world.js';
import { canonicalIpv6 } from '#03-acl/schemes/ip-address.js';
import {
  type ConfigEntry,
  ConfigError,
  invalidValueError,
  quoteValue,
} from '#07-standalone-startup/config/config-entry.js';
import type { PeerRole, QuorumServer, ServerAddress } from '#14-leader-election/servers/quorum-server.js';
import type { ServerId } from '#14-leader-election/servers/server-id.js';

const SERVER_LINE_FORMAT =
  'host:port:port, optionally followed by :participant or :observer, and by ;port or ;host:port (IPv6 in brackets; ports from 0 to 65535)';
/** The client host if the line gives only a client port. */
const WILDCARD_HOST = '0.0.0.0';

/**
 * @param entry the `server.N` key and its value
 * @param multiAddressEnabled whether a server may have more than one address
 * @throws {ConfigError} if the line is invalid
 * @apache server.quorum.QuorumPeer.QuorumServer
 */
export function parseServerLine(id: ServerId, entry: ConfigEntry, multiAddressEnabled: boolean): QuorumServer {
  // As in Java, a trailing empty field is dropped: `h:1:2;` equals `h:1:2`.
  const [servers = '', client, ...rest] = splitLikeJava(entry.value, ';');
  const addresses = splitLikeJava(servers, '|').map((text) => parseAddress(text, entry));
  if (addresses.length === 0 || rest.length > 0) throw invalidValueError(entry, SERVER_LINE_FORMAT);
  if (addresses.length > 1 && !multiAddressEnabled) {
    throw new ConfigError(`${entry.label} has several addresses, but multiAddress.enabled is not set to true`);
  }
  const roles = new Set(addresses.map(({ role }) => role).filter((role) => role !== null));
  if (roles.size > 1) throw new ConfigError(`${entry.label} has several roles, but a server can have only one`);
  const [role = 'participant'] = roles;
  return {
    id,
    addresses: addresses.map(({ quorum, election }) => ({ quorum, election })),
    clientAddress: client === undefined ? null : parseClientAddress(client, entry),
    role,
  };
}

function parseAddress(text: string, entry: ConfigEntry): ServerAddress & { readonly role: PeerRole | null } {
  const { host, rest } = splitHost(text);
  const [quorumPort = null, electionPort = null] = rest.map(parsePort);
  const role = rest[2]?.trim().toLowerCase() ?? null;
  if (host === '' || rest.length > 3 || quorumPort === null || electionPort === null || !isRole(role)) {
    throw invalidValueError(entry, SERVER_LINE_FORMAT);
  }
  if (quorumPort === electionPort) {
    throw new ConfigError(`${entry.label} is ${quoteValue(entry.value)}, but its two ports must not be the same`);
  }
  return { quorum: { host, port: quorumPort }, election: { host, port: electionPort }, role };
}

function parseClientAddress(text: string, entry: ConfigEntry): Address {
  const port = parsePort(text);
  if (port !== null) return { host: WILDCARD_HOST, port };
  const { host, rest } = splitHost(text);
  const [clientPort = null] = rest.map(parsePort);
  if (host === '' || rest.length > 1 || clientPort === null) throw invalidValueError(entry, SERVER_LINE_FORMAT);
  return { host, port: clientPort };
}

/** Splits off the host and returns it with the remaining colon-separated fields. */
function splitHost(text: string): { readonly host: string; readonly rest: readonly string[] } {
  const bracketed = /^\[([^\]]*)\](?::(.*))?$/.exec(text);
  if (bracketed) {
    const [, address = '', rest = ''] = bracketed;
    return { host: canonicalIpv6(address) ?? address, rest: splitLikeJava(rest, ':') };
  }
  const [host = '', ...rest] = splitLikeJava(text, ':');
  return { host: /[[\]\s]/.test(host) ? '' : host, rest };
}

function isRole(text: string | null): text is PeerRole | null {
  return text === null || text === 'participant' || text === 'observer';
}

function parsePort(text: string): number | null {
  const port = /^\+?\d+$/.test(text) ? Number(text) : Number.NaN;
  return port <= 65535 ? port : null;
}

/** Splits a string and drops trailing empty fields, like Java's `String.split`. */
function splitLikeJava(text: string, separator: string): string[] {
  const all = text.split(separator);
  while (all.at(-1) === '') all.pop();
  return all;
}
