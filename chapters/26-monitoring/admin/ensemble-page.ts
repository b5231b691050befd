/**
 * The page that a browser shows of an ensemble: whole HTML, made by the server, and a few lines of script that fetch the same
 * page again and take over what has changed. Without script, the browser does that itself.
 *
 * Whatever others have a say in, such as a host's name or an answer, goes through `escapeHtml`.
 */
import type { MemberView } from '#26-monitoring/ensemble-view.js';

const REFRESH_MS = 2000;

export interface EnsemblePage {
  readonly members: readonly MemberView[];
  /** Where the commands of the admin server are. */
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
<p id="verdict" role="status" class="${isHealthy ? 'well' : 'ill'}">${escapeHtml(text)}</p>
</header>
<main id="members">
${members.map(renderMemberCard).join('\n')}
</main>
<footer>
<button id="pause" type="button" hidden>Pause</button>
<a href="${escapeHtml(commandUrl)}">All that this server tells</a>
</footer>
<script>${SCRIPT}</script>
</body>
</html>
`;
}

// ------------------------------------------------------------------------------------------- in one sentence

/** What matters most comes first: whether there is a leader, then who is missing. */
function summarizeHealth(members: readonly MemberView[]): { readonly text: string; readonly isHealthy: boolean } {
  const [first] = members;
  if (first?.id === null) {
    return first.mode === null
      ? { text: 'It serves nobody', isHealthy: false }
      : { text: 'It serves, alone', isHealthy: true };
  }
  const leader = members.find(({ mode }) => mode === 'leader');
  const unqueried = members.filter(({ isQueried }) => !isQueried);
  const notServing = members.filter(({ mode, isQueried }) => isQueried && mode === null);
  const lagging = members.filter(({ isSynced }) => isSynced === false);
  // It may be one of those that can't be asked.
  const hasLeader = members.some(({ mode }) => mode !== null && QUORUM_MODES.has(mode));
  const sentences = [
    leader ? `Server ${leader.id} leads` : hasLeader ? 'There is a leader' : 'No leader is known here',
    ...describeMembers(notServing, 'does not serve', 'do not serve'),
    ...describeMembers(lagging, 'is behind', 'are behind'),
    ...describeMembers(unqueried, 'could not be asked', 'could not be asked'),
  ];
  const isHealthy = hasLeader && notServing.length + lagging.length === 0;
  return {
    text: sentences.length === 1 && isHealthy ? `${sentences[0]}, and all are in step` : sentences.join(', '),
    isHealthy,
  };
}

const QUORUM_MODES: ReadonlySet<string> = new Set(['leader', 'follower', 'observer']);

function describeMembers(members: readonly MemberView[], singular: string, plural: string): string[] {
  const ids = members.map(({ id }) => id).join(' and ');
  return members.length === 0 ? [] : [members.length === 1 ? `server ${ids} ${singular}` : `servers ${ids} ${plural}`];
}

// ------------------------------------------------------------------------------------------------ each member

const MODE_DESCRIPTIONS: Readonly<Record<string, string>> = {
  leader: 'leads',
  follower: 'follows',
  observer: 'observes',
  standalone: 'serves alone',
  'read-only': 'has lost the others, and answers reads only',
};

function renderMemberCard(member: MemberView): string {
  const { id, displayAddress, isSelf, isQueried, mode, unavailableReason, isSynced } = member;
  const name = id === null ? 'This server' : `Server ${id}`;
  const state = mode === null ? (unavailableReason ?? '') : (MODE_DESCRIPTIONS[mode] ?? mode);
  const syncStatus = isSynced === null || mode === 'leader' ? '' : isSynced ? ', in step' : ', behind the leader';
  const isUnhealthy = (mode === null && isQueried) || mode === 'read-only' || isSynced === false;
  return `<section class="${isUnhealthy ? 'ill' : 'well'}">
<h2>${escapeHtml(name)} <small>${escapeHtml(displayAddress)}${isSelf && id !== null ? ', this one' : ''}</small></h2>
<p>${escapeHtml(state + syncStatus)}</p>
${mode === null ? '' : renderMetrics(member)}</section>`;
}

function renderMetrics({ metrics }: MemberView): string {
  const [, average, max] = metrics.get('Latency min/avg/max')?.split('/') ?? [];
  const metric = (name: string): string | undefined => metrics.get(name);
  const sizeBytes = metric('zk_approximate_data_size');
  const rows: readonly (readonly [string, string | undefined])[] = [
    ['Latency, average', average && `${average} ms`],
    ['Latency, longest', max && `${max} ms`],
    ['Requests in work', metric('Outstanding')],
    ['Connections', metric('Connections')],
    ['Sessions', metric('zk_global_sessions')],
    ['Nodes', metric('Node count')],
    ['Data', sizeBytes && formatBytes(Number(sizeBytes))],
    ['Last transaction', metric('Zxid')],
  ];
  // A server that may not answer mntr does not say all of it.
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

/** Text as HTML that shows it, between tags and in quotes. */
export const escapeHtml = (text: string): string =>
  text.replace(/[&<>"']/g, (character) => HTML_ENTITIES[character] as string);

// ------------------------------------------------------------------------------------------ style and script

export const STYLE = `
:root { color-scheme: light dark; --ink: #1d2327; --paper: #f6f7f8; --card: #fff; --line: #d5dade; --well: #1a7f4b; --ill: #b3261e; }
@media (prefers-color-scheme: dark) {
  :root { --ink: #e7eaec; --paper: #14181b; --card: #1e2429; --line: #39424a; --well: #5fd39a; --ill: #ff9d94; }
}
* { box-sizing: border-box; margin: 0; }
body { font: 1rem/1.45 system-ui, sans-serif; color: var(--ink); background: var(--paper); max-width: 75rem; margin: auto; padding: 1rem; }
header { padding: .5rem 0 1rem; }
h1 { font-size: 1rem; font-weight: 500; }
h2 { font-size: 1.1rem; }
small { font-weight: 400; overflow-wrap: anywhere; }
#verdict { font-size: 1.6rem; font-weight: 650; line-height: 1.25; }
.well { --state: var(--well); }
.ill { --state: var(--ill); }
#verdict, section > p { color: var(--state); }
main { display: grid; gap: 1rem; grid-template-columns: repeat(auto-fit, minmax(min(100%, 18rem), 1fr)); }
.old section { --state: var(--ink); border-style: dashed; }
section { background: var(--card); border: 1px solid var(--line); border-top: .3rem solid var(--state); border-radius: .4rem; padding: .8rem 1rem; }
dl { margin-top: .5rem; font-variant-numeric: tabular-nums; }
dl div { display: flex; justify-content: space-between; gap: 1rem; border-top: 1px solid var(--line); padding: .25rem 0; }
dd { text-align: right; overflow-wrap: anywhere; }
footer { display: flex; gap: 1.5rem; align-items: center; padding: 1.2rem 0; }
button, a { font: inherit; color: inherit; min-height: 2.75rem; display: inline-flex; align-items: center; }
button { background: var(--card); border: 1px solid currentColor; border-radius: .4rem; padding: 0 1.2rem; cursor: pointer; }
:focus-visible { outline: .2rem solid currentColor; outline-offset: .2rem; }
`;

/** Only what has changed is put in its place: a reader of the screen says the verdict again when it is another one. */
export const SCRIPT = `
const at = (id, page = document) => page.getElementById(id);
const button = at('pause');
let isPaused = false;
let answeredAt = new Date();
const say = (text, kind) => {
  const verdict = at('verdict');
  verdict.className = kind;
  if (verdict.textContent !== text) verdict.textContent = text;
  document.title = text + ' – ZooKeeper';
};
const refresh = async () => {
  try {
    const response = await fetch(location.href, { cache: 'no-store', signal: AbortSignal.timeout(10000) });
    if (!response.ok) throw new Error(response.statusText);
    const page = new DOMParser().parseFromString(await response.text(), 'text/html');
    answeredAt = new Date();
    say(at('verdict', page).textContent, at('verdict', page).className);
    at('members').replaceWith(document.adoptNode(at('members', page)));
  } catch {
    say('This server has not answered since ' + answeredAt.toLocaleTimeString(), 'ill');
    at('members').className = 'old';
  }
};
const goOn = async () => {
  if (!isPaused && !document.hidden) await refresh();
  setTimeout(goOn, ${REFRESH_MS});
};
button.hidden = false;
button.onclick = () => {
  isPaused = !isPaused;
  button.textContent = isPaused ? 'Go on' : 'Pause';
};
setTimeout(goOn, ${REFRESH_MS});
`;
