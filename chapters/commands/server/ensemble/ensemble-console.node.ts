/**
 * A local ensemble under somebody's hands. In a terminal a table shows how the servers are, and keys kill them and start
 * them again. Elsewhere each change is a line, and commands are read as lines: `kill 2`.
 */
import { createInterface, emitKeypressEvents, type Key } from 'node:readline';
import { formatEnsembleTable, formatMemberState, type MemberRow } from '#commands/server/ensemble/ensemble-table.js';
import type { LocalEnsemble } from '#commands/server/ensemble/local-ensemble.node.js';
import type { LocalMember } from '#commands/server/ensemble/local-member.node.js';

const ACTIONS: Readonly<Record<string, (member: LocalMember) => Promise<void>>> = {
  kill: (member) => member.kill(),
  start: (member) => member.start(),
  cut: (member) => member.sendCommand('partition'),
  heal: (member) => member.sendCommand('heal'),
};
const KEYS: Readonly<Record<string, string>> = { k: 'kill', s: 'start', c: 'cut', h: 'heal' };
const HELP =
  'Keys: a number chooses a server; k kills it (-9), s starts it, c cuts it off, h heals that; Ctrl-C stops all.';

/** @returns settles when somebody at the terminal has had enough; never without one */
export function runEnsembleConsole(ensemble: LocalEnsemble): Promise<null> {
  return process.stdin.isTTY && process.stdout.isTTY ? showTable(ensemble) : printChanges(ensemble);
}

/** @returns what could not be done, in a line; null when all is well */
async function runAction(ensemble: LocalEnsemble, action: string, id: number): Promise<string | null> {
  const member = ensemble.members[id - 1];
  const run = ACTIONS[action];
  if (member === undefined || run === undefined) {
    return `a command is one of ${Object.keys(ACTIONS).join(', ')}, and a number from 1 to ${ensemble.members.length}`;
  }
  return run(member).then(
    () => null,
    (error: Error) => error.message,
  );
}

const toMemberRow = ({ layout, pid, status }: LocalMember): MemberRow => ({
  id: layout.id,
  clientPort: layout.clientPort,
  pid,
  status,
});

// ----------------------------------------------------------------------------------------------- in a terminal

function showTable(ensemble: LocalEnsemble): Promise<null> {
  const { stdin, stdout } = process;
  let selectedId = 1;
  let errorMessage = '';
  let height = 0;
  let isRedrawScheduled = false;
  const draw = (): void => {
    isRedrawScheduled = false;
    const table = formatEnsembleTable(ensemble.members.map(toMemberRow), selectedId);
    const lines = ['', ...table.split('\n'), '', HELP, ...(errorMessage === '' ? [] : errorMessage.split('\n'))];
    // Over the last one: up by its height, and everything below is gone.
    stdout.write(
      `${height === 0 ? '' : `\x1b[${height}A`}\x1b[J${lines.map((line) => cut(line, stdout.columns)).join('\n')}\n`,
    );
    height = lines.length;
  };
  const scheduleRedraw = (): void => {
    if (!isRedrawScheduled) setImmediate(draw);
    isRedrawScheduled = true;
  };
  ensemble.watch(scheduleRedraw);
  stdout.on('resize', scheduleRedraw);
  draw();
  emitKeypressEvents(stdin);
  stdin.setRawMode(true);
  return new Promise((resolve) => {
    stdin.on('keypress', (text: string | undefined, { name, ctrl }: Key) => {
      if ((ctrl && name === 'c') || name === 'q') {
        stdin.setRawMode(false);
        stdin.pause();
        resolve(null);
      } else if (Number(text) >= 1 && Number(text) <= ensemble.members.length) {
        selectedId = Number(text);
        scheduleRedraw();
      } else if (KEYS[text ?? ''] !== undefined) {
        void runAction(ensemble, KEYS[text ?? ''] ?? '', selectedId).then((failure) => {
          errorMessage = failure ?? '';
          scheduleRedraw();
        });
      }
    });
  });
}

/** A line that went on in the next one would make the table higher than it knows. */
const cut = (line: string, columns: number): string => line.slice(0, Math.max(columns - 1, 1));

// --------------------------------------------------------------------------------------------- without one

function printChanges(ensemble: LocalEnsemble): Promise<null> {
  const lastPrinted = new Map<number, string>();
  const print = (): void => {
    for (const member of ensemble.members) {
      const row = toMemberRow(member);
      const epoch = row.status?.isServing ? `, epoch ${row.status.epoch}` : '';
      const text = `server ${row.id}: ${formatMemberState(row)}${epoch}`;
      if (lastPrinted.get(row.id) !== text) process.stdout.write(`${text}\n`);
      lastPrinted.set(row.id, text);
    }
  };
  ensemble.watch(print);
  print();
  createInterface({ input: process.stdin }).on('line', (line) => {
    const [action = '', id = ''] = line.trim().split(/\s+/);
    void runAction(ensemble, action, Number(id)).then((failure) => {
      if (failure !== null) process.stdout.write(`${failure}\n`);
    });
  });
  return new Promise(() => {});
}
