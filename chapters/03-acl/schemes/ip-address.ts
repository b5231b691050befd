/**
 * Parses and matches the addresses and CIDR networks of the `ip` scheme: `10.0.0.7`, `10.0.0.0/8`, `fe80::1`,
 * `2001:db8::/32`.
 */

/** The 4 or 16 bytes of an address. */
type AddressBytes = readonly number[];

const IPV6_GROUPS = 8;
const BYTE_DIGITS: readonly string[] = Array.from({ length: 256 }, (_, byte) => byte.toString(2).padStart(8, '0'));

/** Whether the string is a valid `ip` ACL id: an address with an optional prefix length. */
export const isNetwork = (text: string): boolean => parseNetwork(text) !== null;

/** Whether an address is in a network. Invalid input matches nothing. */
export function isInNetwork(addressText: string, networkText: string): boolean {
  const address = parseAddress(addressText);
  const network = parseNetwork(networkText);
  if (!address || !network || address.length !== network.address.length) return false;
  for (let bit = 0; bit < network.bits; bit++) {
    if (bitAt(address, bit) !== bitAt(network.address, bit)) return false;
  }
  return true;
}

/** An address as its length in bytes, a colon and its binary digits; null if it is invalid. */
export function addressBits(text: string): string | null {
  const address = parseAddress(text);
  return address && leadingBits(address, address.length * 8);
}

/** A network in the form of `addressBits`: it is a prefix of exactly the addresses that the network contains. */
export function networkBits(text: string): string | null {
  const network = parseNetwork(text);
  return network && leadingBits(network.address, network.bits);
}

function leadingBits(address: AddressBytes, count: number): string {
  const family = `${address.length}:`;
  return [family, ...address.map((byte) => BYTE_DIGITS[byte])].join('').slice(0, family.length + count);
}

/**
 * Whether both strings are IP addresses and they differ. A host name may resolve to any address, so it never differs.
 */
export function areDifferentAddresses(text: string, other: string): boolean {
  const [address, otherAddress] = [parseAddress(text), parseAddress(other)];
  return address !== null && otherAddress !== null && address.join() !== otherAddress.join();
}

/**
 * Formats an IPv6 address as Java does: all eight groups, without `::` or leading zeros.
 * @returns null if the string is not an IPv6 address
 */
export function canonicalIpv6(text: string): string | null {
  const bytes = text.includes(':') ? parseIpv6(text) : null;
  if (bytes === null) return null;
  const groups: string[] = [];
  for (let i = 0; i < bytes.length; i += 2) groups.push((((bytes[i] ?? 0) << 8) | (bytes[i + 1] ?? 0)).toString(16));
  return groups.join(':');
}

const bitAt = (address: AddressBytes, bit: number): number => ((address[bit >> 3] ?? 0) >> (7 - (bit & 7))) & 1;

function parseNetwork(text: string): { address: AddressBytes; bits: number } | null {
  const slash = text.indexOf('/');
  const address = parseAddress(slash === -1 ? text : text.slice(0, slash));
  if (!address) return null;
  const allBits = address.length * 8;
  if (slash === -1) return { address, bits: allBits };
  const bits = parseDecimal(text.slice(slash + 1), allBits);
  return bits === null ? null : { address, bits };
}

function parseAddress(text: string): AddressBytes | null {
  return text.includes(':') ? parseIpv6(text) : parseIpv4(text);
}

function parseIpv4(text: string): AddressBytes | null {
  const parts = text.split('.').map((part) => parseDecimal(part, 255));
  return parts.length === 4 && hasNoNulls(parts) ? parts : null;
}

function parseIpv6(text: string): AddressBytes | null {
  const halves = text.split('::').map((half) => (half === '' ? [] : half.split(':').map(parseHexGroup)));
  const [first = [], last = []] = halves;
  const groupCount = first.length + last.length;
  if (halves.length > 2 || (halves.length === 1 ? groupCount !== IPV6_GROUPS : groupCount >= IPV6_GROUPS)) return null;
  const groups = [...first, ...new Array<number>(IPV6_GROUPS - groupCount).fill(0), ...last];
  return hasNoNulls(groups) ? groups.flatMap((group) => [group >> 8, group & 0xff]) : null;
}

const parseHexGroup = (text: string): number | null =>
  /^[0-9a-f]{1,4}$/i.test(text) ? Number.parseInt(text, 16) : null;

function parseDecimal(text: string, max: number): number | null {
  const value = /^\d{1,3}$/.test(text) ? Number(text) : -1;
  return value >= 0 && value <= max ? value : null;
}

const hasNoNulls = (values: readonly (number | null)[]): values is number[] => !values.includes(null);
