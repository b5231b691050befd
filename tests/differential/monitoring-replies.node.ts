/** Records a server's replies to every four-letter word and admin command, for comparison with another server's. */
import { sendFourLetterWord } from '#tests/clients/four-letter-word.node.js';
import { maskReply } from '#tests/differential/monitoring-masks.js';
import { eventually } from '#tests/harness/eventually.node.js';

export interface MonitoringPorts {
  readonly client: number;
  readonly admin: number;
}

/** Masked replies by request. An HTTP reply includes its status line and headers. */
export type Replies = Record<string, string>;

const words = (text: string): string[] => text.split(/\s+/);
const commands = (names: string): string[] => words(names).map((name) => `GET /commands/${name}`);

const READS = [
  ...commands(`configuration connections dirs dump environment hash is_read_only last_snapshot leader monitor observers
    ruok server_stats stats voting_view watch_summary watches watches_by_path zabstate snapshot restore gtmk`),
  ...words('ruok srvr stat conf cons dirs dump envi hash isro mntr wchs wchp wchc gtmk none'),
];

const RESETS = [...commands('orst crst srst'), ...words('crst srst srvr cons stmk\0\0\0\0\0\0\x01\x02')];

const HTTP_REQUESTS = [
  ...commands('lead ruok?a=b?c ruok/ ruok;a=b %72uok ../commands/ruok RUOK %zz %22%3Cb%3E%0A%1F%C3%BC%F0%9F%98%80'),
  ...commands('gtmk stmk stmk?traceMask=x stmk?traceMask=9223372036854775808 stmk?traceMask=-7'),
  ...words('GET HEAD POST OPTIONS').flatMap((method) =>
    ['', '/', '/none', '/restore'].map((name) => `${method} /commands${name}`),
  ),
  ...words('HEAD OPTIONS PUT DELETE PATCH TRACE').map((method) => `${method} /commands/ruok`),
  ...['GET /none', 'HEAD /none', 'OPTIONS /', 'OPTIONS *', 'GET /commandsruok', 'gtmk'],
];

/** Records the replies that depend on the server's role and state. */
export async function recordReplies(role: string, ports: MonitoringPorts): Promise<Replies> {
  // A server may open its client port first.
  await eventually('the admin server listens', () => send(ports, 'GET /commands').then(Boolean, () => false));
  return { ...(await record(role, ports, READS)), ...(await record(`${role}, reset`, ports, RESETS)) };
}

/** Records how the admin server treats methods, URLs and parameters. */
export const recordHttpReplies = (ports: MonitoringPorts): Promise<Replies> => record('HTTP', ports, HTTP_REQUESTS);

async function record(label: string, ports: MonitoringPorts, requests: readonly string[]): Promise<Replies> {
  const replies: Replies = {};
  for (const request of requests) replies[`${label}: ${request}`] = maskReply(request, await send(ports, request));
  return replies;
}

const send = ({ client, admin }: MonitoringPorts, request: string): Promise<string> =>
  request.includes(' ')
    ? sendFourLetterWord(admin, `${request} HTTP/1.1\r\nHost: zoo\r\nConnection: close\r\n\r\n`)
    : sendFourLetterWord(client, request);
