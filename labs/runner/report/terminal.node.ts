/** Detects the terminal's width and its support for color and Unicode. */
import { type Terminal, Theme } from './theme.js';

const MIN_WIDTH = 60;
const MAX_WIDTH = 100;
const DEFAULT_WIDTH = 80;

type Stream = Pick<NodeJS.WriteStream, 'columns' | 'isTTY'>;

export function terminalTheme(options: { readonly ascii?: boolean } = {}, stream: Stream = process.stdout): Theme {
  return new Theme(detectTerminal(options, stream));
}

function detectTerminal({ ascii = false }: { readonly ascii?: boolean }, stream: Stream): Terminal {
  const { env } = process;
  const columns = stream.columns ?? Number(env.COLUMNS ?? DEFAULT_WIDTH);
  const width = Math.min(
    MAX_WIDTH,
    Math.max(MIN_WIDTH, Number.isFinite(columns) && columns > 0 ? columns : DEFAULT_WIDTH),
  );
  const isColorForced = env.FORCE_COLOR !== undefined && env.FORCE_COLOR !== '0';
  // npm consumes --no-color and exports it as npm_config_color.
  const isColorDisabled =
    (env.NO_COLOR ?? '') !== '' || env.npm_config_color === 'false' || process.argv.includes('--no-color');
  const hasColor = !isColorDisabled && (isColorForced || (stream.isTTY === true && env.TERM !== 'dumb'));
  const locale = env.LC_ALL || env.LC_CTYPE || env.LANG || '';
  // Containers often set no locale, but do display UTF-8.
  const hasUnicode = !ascii && env.TERM !== 'linux' && (locale === '' || /utf-?8/i.test(locale));
  return { width, hasColor, hasUnicode };
}
