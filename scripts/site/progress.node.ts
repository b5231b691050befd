/** Shows that a long step is alive: one line that changes in a terminal, and a new line now and then in a log. */

const TERMINAL_INTERVAL_MS = 250;
const LOG_INTERVAL_MS = 5000;

/** @param work calls `report` with what it is doing */
export async function withProgress(
  title: string,
  work: (report: (text: string) => void) => Promise<void>,
): Promise<void> {
  const { stdout } = process;
  const startedMs = performance.now();
  let detail = '';
  const print = (ending: string = ''): void => {
    const line = `${title}${detail && `: ${detail}`} (${Math.round((performance.now() - startedMs) / 1000)} s)`;
    stdout.write(stdout.isTTY ? `\r${line.slice(0, stdout.columns - 1)}\x1b[K${ending}` : `${line}\n`);
  };
  print();
  const timer = setInterval(print, stdout.isTTY ? TERMINAL_INTERVAL_MS : LOG_INTERVAL_MS);
  let result = 'failed';
  try {
    await work((text) => (detail = text));
    result = 'done';
  } finally {
    clearInterval(timer);
    detail = result;
    print('\n');
  }
}
