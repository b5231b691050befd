/**
 * The admin server's HTML status page. It is rendered on the server, and a short script polls the same URL and swaps in
 * the changes. Without JavaScript, the page reloads itself.
 *
 * Untrusted text, such as host names and other members' replies, must go through `escapeHtml`.
 */
import type { MemberView } from '#26-monitoring/admin/ensemble-view.js';

const REFRESH_MS = 2000;

export interface EnsemblePage {
  readonly members: readonly MemberView[];
  /** The URL of the admin server's command list. */
  readonly commandUrl: string;
}

export function renderEnsemblePage({ members, commandUrl }: EnsemblePage): string {
  const { text, isHealthy } = summarizeHealth(members);
  return `<!doctype html>
<html lang="en">
<head>
<meta charset="utf-8">
<meta name="viewport" content="width=device-width, initial-scale=1">
<title>${escapeHtml(text)} – ZooKeeper</title>
<noscript><meta http-equiv="refresh" content="${REFRESH_MS / 1000}"></noscript>
<style>${STYLE}</style>
</head>
<body>
<header>
<h1>ZooKeeper</h1>
<p id="verdict" role="status" class="${isHealthy ? 'healthy' : 'unhealthy'}">${escapeHtml(text)}</p>
</header>
<main id="members">
${members.map(renderMemberCard).join('\n')}
</main>
<footer>
<button id="pause" type="button" hidden>Pause</button>
<a href="${escapeHtml(commandUrl)}">Admin commands</a>
</footer>
<script>${SCRIPT}</script>
</body>
</html>
`;
}

// -------------------------------------------------------------------------------------------- health summary

/** Summarizes the ensemble in one line: the leader first, then the members that have a problem. */
function summarizeHealth(members: readonly MemberView[]): { readonly text: string; readonly isHealthy: boolean } {
  const [first] = members;
  if (first?.id === null) {
    return first.mode === null
      ? { text: 'Standalone server is not serving', isHealthy: false }
      : { text: 'Standalone server is serving', isHealthy: true };
  }
  const leader = members.find(({ mode }) => mode === 'leader');
  const unqueried = members.filter(({ isQueried }) => !isQueried);
  const notServing = members.filter(({ mode, isQueried }) => isQueried && mode === null);
  const lagging = members.filter(({ isSynced }) => isSynced === false);
  // The leader may be a member that cannot be queried, but a serving follower or observer implies that there is one.
  const hasLeader = members.some(({ mode }) => mode !== null && QUORUM_MODES.has(mode));
  const sentences = [
    leader ? `Server ${leader.id} is the leader` : hasLeader ? 'A leader is elected' : 'No known leader',
    ...describeMembers(notServing, 'is not serving', 'are not serving'),
    ...describeMembers(lagging, 'is lagging', 'are lagging'),
    ...describeMembers(unqueried, 'was not queried', 'were not queried'),
  ];
  const isHealthy = hasLeader && notServing.length + lagging.length === 0;
  return {
    text: sentences.length === 1 && isHealthy ? `${sentences[0]}, and all servers are in sync` : sentences.join(', '),
    isHealthy,
  };
}

const QUORUM_MODES: ReadonlySet<string> = new Set(['leader', 'follower', 'observer']);

function describeMembers(members: readonly MemberView[], singular: string, plural: string): string[] {
  const ids = members.map(({ id }) => id).join(' and ');
  return members.length === 0 ? [] : [members.length === 1 ? `server ${ids} ${singular}` : `servers ${ids} ${plural}`];
}

// ----------------------------------------------------------------------------------------------- member cards

const MODE_DESCRIPTIONS: Readonly<Record<string, string>> = {
  leader: 'leader',
  follower: 'follower',
  observer: 'observer',
  standalone: 'standalone',
  'read-only': 'read-only: no quorum',
};

function renderMemberCard(member: MemberView): string {
  const { id, displayAddress, isSelf, isQueried, mode, unavailableReason, isSynced } = member;
  const name = id === null ? 'This server' : `Server ${id}`;
  const state = mode === null ? (unavailableReason ?? '') : (MODE_DESCRIPTIONS[mode] ?? mode);
  const syncStatus =
    isSynced === null || mode === 'leader' ? '' : isSynced ? ', in sync' : ', lagging behind the leader';
  const isUnhealthy = (mode === null && isQueried) || mode === 'read-only' || isSynced === false;
  return `<section class="${isUnhealthy ? 'unhealthy' : 'healthy'}">
<h2>${escapeHtml(name)} <small>${escapeHtml(displayAddress)}${isSelf && id !== null ? ', this server' : ''}</small></h2>
<p>${escapeHtml(state + syncStatus)}</p>
${mode === null ? '' : renderMetrics(member)}</section>`;
}

function renderMetrics({ metrics }: MemberView): string {
  const [, average, max] = metrics.get('Latency min/avg/max')?.split('/') ?? [];
  const metric = (name: string): string | undefined => metrics.get(name);
  const sizeBytes = metric('zk_approximate_data_size');
  const rows: readonly (readonly [string, string | undefined])[] = [
    ['Average latency', average && `${average} ms`],
    ['Max latency', max && `${max} ms`],
    ['Outstanding requests', metric('Outstanding')],
    ['Connections', metric('Connections')],
    ['Sessions', metric('zk_global_sessions')],
    ['Nodes', metric('Node count')],
    ['Data size', sizeBytes && formatBytes(Number(sizeBytes))],
    ['Last zxid', metric('Zxid')],
  ];
  // Some values are missing if `mntr` is not in the member's whitelist.
  const availableRows = rows.filter(([, value]) => value !== undefined);
  return `<dl>${availableRows.map(([name, value]) => `<div><dt>${name}</dt><dd>${escapeHtml(value ?? '')}</dd></div>`).join('')}</dl>\n`;
}

function formatBytes(bytes: number): string {
  const units = ['bytes', 'kB', 'MB', 'GB'];
  const exponent = Math.min(units.length - 1, Math.max(0, Math.floor(Math.log10(Math.max(1, bytes)) / 3)));
  return `${exponent === 0 ? bytes : (bytes / 1000 ** exponent).toFixed(1)} ${units[exponent]}`;
}

const HTML_ENTITIES: Readonly<Record<string, string>> = {
  '&': '&amp;',
  '<': '&lt;',
  '>': '&gt;',
  '"': '&quot;',
  "'": '&#39;',
};

/** Escapes text for use in element content and quoted attributes. */
export const escapeHtml = (text: string): string =>
  text.replace(/[&<>"']/g, (character) => HTML_ENTITIES[character] as string);

// ------------------------------------------------------------------------------------------ style and script

export const STYLE = `
:root { color-scheme: light dark; --ink: #1d2327; --paper: #f6f7f8; --card: #fff; --line: #d5dade; --healthy: #1a7f4b; --unhealthy: #b3261e; }
@media (prefers-color-scheme: dark) {
  :root { --ink: #e7eaec; --paper: #14181b; --card: #1e2429; --line: #39424a; --healthy: #5fd39a; --unhealthy: #ff9d94; }
}
* { box-sizing: border-box; margin: 0; }
body { font: 1rem/1.45 system-ui, sans-serif; color: var(--ink); background: var(--paper); max-width: 75rem; margin: auto; padding: 1rem; }
header { padding: .5rem 0 1rem; }
h1 { font-size: 1rem; font-weight: 500; }
h2 { font-size: 1.1rem; }
small { font-weight: 400; overflow-wrap: anywhere; }
#verdict { font-size: 1.6rem; font-weight: 650; line-height: 1.25; }
.healthy { --state: var(--healthy); }
.unhealthy { --state: var(--unhealthy); }
#verdict, section > p { color: var(--state); }
main { display: grid; gap: 1rem; grid-template-columns: repeat(auto-fit, minmax(min(100%, 18rem), 1fr)); }
.stale section { --state: var(--ink); border-style: dashed; }
section { background: var(--card); border: 1px solid var(--line); border-top: .3rem solid var(--state); border-radius: .4rem; padding: .8rem 1rem; }
dl { margin-top: .5rem; font-variant-numeric: tabular-nums; }
dl div { display: flex; justify-content: space-between; gap: 1rem; border-top: 1px solid var(--line); padding: .25rem 0; }
dd { text-align: right; overflow-wrap: anywhere; }
footer { display: flex; gap: 1.5rem; align-items: center; padding: 1.2rem 0; }
button, a { font: inherit; color: inherit; min-height: 2.75rem; display: inline-flex; align-items: center; }
button { background: var(--card); border: 1px solid currentColor; border-radius: .4rem; padding: 0 1.2rem; cursor: pointer; }
:focus-visible { outline: .2rem solid currentColor; outline-offset: .2rem; }
`;

/** Sets the summary only when it has changed, because a screen reader announces every update of a live region. */
export const SCRIPT = `
const byId = (id, page = document) => page.getElementById(id);
const button = byId('pause');
let isPaused = false;
let lastResponseAt = new Date();
const setVerdict = (text, className) => {
  const verdict = byId('verdict');
  verdict.className = className;
  if (verdict.textContent !== text) verdict.textContent = text;
  document.title = text + ' – ZooKeeper';
};
const refresh = async () => {
  try {
    const response = await fetch(location.href, { cache: 'no-store', signal: AbortSignal.timeout(10000) });
    if (!response.ok) throw new Error(response.statusText);
    const page = new DOMParser().parseFromString(await response.text(), 'text/html');
    lastResponseAt = new Date();
    setVerdict(byId('verdict', page).textContent, byId('verdict', page).className);
    byId('members').replaceWith(document.adoptNode(byId('members', page)));
  } catch {
    setVerdict('No response from this server since ' + lastResponseAt.toLocaleTimeString(), 'unhealthy');
    byId('members').className = 'stale';
  }
};
const poll = async () => {
  if (!isPaused && !document.hidden) await refresh();
  setTimeout(poll, ${REFRESH_MS});
};
button.hidden = false;
button.onclick = () => {
  isPaused = !isPaused;
  button.textContent = isPaused ? 'Resume' : 'Pause';
};
setTimeout(poll, ${REFRESH_MS});
`;
