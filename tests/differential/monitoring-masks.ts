/** Masks the parts of a monitoring reply that depend on the run or the runtime. A masked number keeps its format. */
import { Buffer } from 'node:buffer';

type Mask = readonly [pattern: RegExp, replace: (match: string) => string];

const maskDigits = (text: string): string => text.replace(/-?\d+/g, 'N');
const sortLines = (text: string): string => `${text.split(/,?\n/).slice(0, -1).sort().join('\n')}\n`;
const valuesOf = (names: string, value: string): RegExp =>
  new RegExp(`(?<=\\b(?:${names.split(/\s+/).join('|')})(?:=|: |" : (?:"|\\[ )?))${value}`, 'g');

const VOLATILE_NUMBERS = String.raw`\w+_latency \w+lat avg/max est established lresp last_response_time uptime timestamp
  digest [\da-f]*[08]0 os.memory.\w+ \w+dir_size data\w+Size client_port all_ports (?:client|quorum|election)Port
  packets_\w+ queued_packets\w* Received Sent interest_ops`;

const MASKS: readonly Mask[] = [
  [/3\.\d+\.\d+-[\w.-]+, built on [\d-]+ [\d:]+ UTC/g, () => 'VERSION'],
  [/^(?: {2}")?(?:java\.|node\.|os\.tmpdir).*\n/gm, () => ''],
  [valuesOf('host.name user.dir', '[^"\\n]+'), () => 'TEXT'],
  [/[^"=\n]+(?=\/version-2)/g, () => 'DIRECTORY'],
  [/(?<=127\.0\.0\.1|0\.0\.0\.0)(?::\d+)+(?:\[\d\])?/g, maskDigits],
  [/\b0x[1-3][\da-f]{14}\b/g, () => '0xSESSION'],
  [/(?<=[ "])\d{17,18}\b/g, () => 'SESSION'],
  [valuesOf(VOLATILE_NUMBERS, '[-\\d./]+'), maskDigits],
  // Apache's expiry queues keep a bucket that has become empty until it is due.
  [/^0 expire at .*\n|^ {4}"\d+" : \[ \],?\n/gm, () => ''],
  [/Sets \(\d+\)|"\d+"(?= : \[ SESSION)/g, maskDigits],
  [/\w{3} \w{3} \d\d \d\d:\d\d:\d\d \S+ \d{4}/g, () => 'DATE'],
  // Connections are in the order of their identity hashes, and a bean's getters in the order of Java's reflection.
  [/(?:^ \/.*\n)+/gm, sortLines],
  [/(?<=(?:_address" : \{|^ {4}\},)\n)(?: {4}"[a-z].*\n)+/gm, sortLines],
];

export function maskReply(request: string, reply: string): string {
  if (!reply.startsWith('HTTP/')) return maskBody(reply);
  const [head = '', body = ''] = reply.split('\r\n\r\n');
  const [status = '', ...headers] = head.split('\r\n');
  // Jetty has its own error pages.
  if (/ 40[04] /.test(status)) return status;
  const length = request.startsWith('HEAD') ? null : `Content-Length: ${Buffer.byteLength(body)}`;
  const compared = headers
    .filter((header) => !/^(?:Date|Server): |^Content-Length: 0$/.test(header))
    .map((header) => (header === length ? 'Content-Length: CORRECT' : header));
  return [status, ...compared.sort(), '', maskBody(body)].join('\n');
}

const maskBody = (body: string): string =>
  MASKS.reduce((text, [pattern, replace]) => text.replace(pattern, replace), body);

const METRIC = /^(zk_.+\t| {2}".+" : )([-\dN.E]+)(,?\n)/gm;

/** Reduces `mntr` and `monitor` to the number formats of the metrics that both servers have, in name order. */
export function withSharedMetrics(
  replies: Readonly<Record<string, string>>,
  others: Readonly<Record<string, string>>,
): Record<string, string> {
  const result = { ...replies };
  for (const [request, reply] of Object.entries(replies)) {
    if (!/(?:mntr|monitor)$/.test(request)) continue;
    const shared = [...reply.matchAll(METRIC)]
      .filter(([, name = '']) => others[request]?.includes(name))
      .map(([, name, value = '', end]) => name + maskDigits(value.replace(/E.*/, '')) + end);
    result[request] = reply.replace(METRIC, '') + shared.sort().join('');
  }
  return result;
}
