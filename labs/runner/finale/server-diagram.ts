/** Draws the system's architecture, marking each lab's component as the learner's or the reference. */
import type { Theme } from '../report/theme.js';

export interface Component {
  /** `11`. */
  readonly number: string;
  /** `Session buckets`. */
  readonly title: string;
  readonly isYours: boolean;
}

interface LayerSpec {
  readonly name: string;
  readonly chapters: readonly string[];
}

interface SectionSpec {
  readonly title: string;
  readonly layers: readonly LayerSpec[];
}

/** Lists chapters rather than labs, so that a new lab already has a position. */
const ARCHITECTURE: readonly SectionSpec[] = [
  { title: 'Application', layers: [{ name: 'client', chapters: ['10', '13', '21', '22', '23', '24'] }] },
  {
    title: 'Each server',
    layers: [
      { name: 'messages', chapters: ['04', '05', '06'] },
      { name: 'sessions', chapters: ['07', '09', '11'] },
      { name: 'requests', chapters: ['12', '03', '02', '26'] },
      { name: 'tree', chapters: ['01'] },
      { name: 'disk', chapters: ['32', '20', '27'] },
    ],
  },
  {
    title: 'Between the servers',
    layers: [
      { name: 'election', chapters: ['08', '14', '15'] },
      { name: 'recovery', chapters: ['29', '16'] },
      { name: 'broadcast', chapters: ['31', '17', '18', '19'] },
      { name: 'membership', chapters: ['25'] },
    ],
  },
];

const ZOOKEEPER_CHAPTERS = new Set(ARCHITECTURE.flatMap(({ layers }) => layers.flatMap(({ chapters }) => chapters)));

/** False for labs on other protocols, whose files no server uses. */
export const isInZooKeeper = (number: string): boolean => ZOOKEEPER_CHAPTERS.has(number);

const NAME_WIDTH = 13;

export function formatServerDiagram(components: readonly Component[], theme: Theme): string[] {
  return groupComponents(components).flatMap(({ title, layers }) => [
    '',
    `  ${theme.bold(title)}`,
    ...layers.flatMap((layer) => formatLayer(layer.name, layer.components, theme)),
  ]);
}

interface Section {
  readonly title: string;
  readonly layers: readonly { readonly name: string; readonly components: readonly Component[] }[];
}

/** Groups components by layer: from the client down to the disk, then the protocols between servers. */
export function groupComponents(components: readonly Component[]): Section[] {
  const componentsOf = (chapters: readonly string[]): readonly Component[] =>
    chapters.flatMap((number) => components.filter((component) => component.number === number));
  return ARCHITECTURE.map(({ title, layers }) => ({
    title,
    layers: layers
      .map(({ name, chapters }) => ({ name, components: componentsOf(chapters) }))
      .filter((layer) => layer.components.length > 0),
  }));
}

/** Puts as many components on each line as fit. */
function formatLayer(name: string, components: readonly Component[], theme: Theme): string[] {
  const { symbols, terminal } = theme;
  const availableWidth = terminal.width - NAME_WIDTH - 6;
  const lines: string[] = [];
  let width = Number.POSITIVE_INFINITY;
  for (const { number, title, isYours } of components) {
    const symbol = (isYours ? symbols.passed : symbols.open).padEnd(symbols.passed.length);
    const text = `${symbol} ${number} ${title}`;
    const styled = isYours ? theme.good(text) : theme.dim(text);
    if (width + text.length + 3 > availableWidth) {
      const label = lines.length === 0 ? name : '';
      lines.push(`  ${theme.dim(symbols.lane)} ${label.padEnd(NAME_WIDTH)} ${styled}`);
      width = text.length;
    } else {
      lines.push(`${lines.pop()}   ${styled}`);
      width += text.length + 3;
    }
  }
  return lines;
}
