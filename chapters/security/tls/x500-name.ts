/**
 * Formats a certificate's subject as an X.500 distinguished name: `CN=w1,OU=payout,O=Example`. ACLs compare these
 * strings exactly, so the result must match Java's: RFC 2253, most specific component first.
 */
import type { Buffer } from 'node:buffer';
import {
  childAt,
  childrenOf,
  contentOf,
  type DerValue,
  encodingOf,
  objectIdOf,
  readDer,
  tagOf,
} from '#security/tls/der.js';

/** The attribute types that have a keyword in RFC 2253. Others are written as an OID. */
const KEYWORDS: ReadonlyMap<string, string> = new Map([
  ['2.5.4.3', 'CN'],
  ['2.5.4.6', 'C'],
  ['2.5.4.7', 'L'],
  ['2.5.4.8', 'ST'],
  ['2.5.4.9', 'STREET'],
  ['2.5.4.10', 'O'],
  ['2.5.4.11', 'OU'],
  ['0.9.2342.19200300.100.1.1', 'UID'],
  ['0.9.2342.19200300.100.1.25', 'DC'],
]);

/** The tag [0] of a certificate's optional version field. */
const VERSION_TAG = 0xa0;

/**
 * @param certificate in DER
 * @throws {DerError} if it is malformed
 */
export function subjectOf(certificate: Buffer): string {
  const tbsCertificate = childAt(readDer(certificate), 0);
  const subject = childAt(tbsCertificate, tagOf(childAt(tbsCertificate, 0)) === VERSION_TAG ? 5 : 4);
  return childrenOf(subject)
    .toReversed()
    .map((rdn) => childrenOf(rdn).map(formatAttribute).join('+'))
    .join(',');
}

function formatAttribute(attribute: DerValue): string {
  const type = objectIdOf(childAt(attribute, 0));
  const value = childAt(attribute, 1);
  const keyword = KEYWORDS.get(type);
  const text = decodeString(value);
  return keyword === undefined || text === null
    ? `${keyword ?? type}=#${encodingOf(value).toString('hex')}`
    : `${keyword}=${escapeValue(text)}`;
}

/** Returns null if the value is not a string. */
function decodeString(value: DerValue): string | null {
  const [tag, content] = [tagOf(value), contentOf(value)];
  if (tag === 0x0c) return content.toString('utf8');
  // PrintableString, TeletexString, IA5String, GeneralString
  if ([0x13, 0x14, 0x16, 0x1b].includes(tag)) return content.toString('latin1');
  // BMPString is big-endian UTF-16.
  if (tag !== 0x1e || content.length % 2 !== 0) return null;
  return content.swap16().toString('utf16le');
}

function escapeValue(text: string): string {
  return text
    .replace(/[,=+<>#;"\\]/g, '\\$&')
    .replaceAll('\0', '\\00')
    .replace(/^ +| +$/g, (spaces) => spaces.replaceAll(' ', '\\ '));
}

const TYPE =
  '\\s*(?:CN|C|L|ST?|OU?|T|IP|STREET|DC|DNQ(?:UALIFIER)?|SURNAME|GIVENNAME|INITIALS|GENERATION|EMAIL(?:ADDRESS)?|UID|SERIALNUMBER|(?:OID\\.)?\\d+(?:\\.\\d+)+)\\s*=';
const VALUE = '(?:\\\\[^]|"(?:\\\\[^]|[^"\\\\])*"|[^"\\\\,;+<>])*';
const NAME = new RegExp(`^(?:${TYPE}${VALUE}(?:[,;+]${TYPE}${VALUE})*)?$`, 'i');

/** Whether `text` is a distinguished name in any syntax that Java accepts. */
export const isX500Name = (text: string): boolean => NAME.test(text);
