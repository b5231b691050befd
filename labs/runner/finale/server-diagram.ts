/** A server as a picture: the labs where their files are in it, and whose file each of them is. */
import type { Paint } from '../report/theme.js';

export interface Piece {
  /** `11`. */
  readonly number: string;
  /** `Session buckets`. */
  readonly title: string;
  readonly isYours: boolean;
}

interface Floor {
  readonly name: string;
  readonly chapters: readonly string[];
}

interface Storey {
  readonly title: string;
  readonly floors: readonly Floor[];
}

/** By the numbers of the chapters, so that a new lab has its place. */
const HOUSE: readonly Storey[] = [
  { title: 'A program that uses it', floors: [{ name: 'client', chapters: ['10', '13', '21', '22', '23', '24'] }] },
  {
    title: 'Each server',
    floors: [
      { name: 'messages', chapters: ['04', '05', '06'] },
      { name: 'sessions', chapters: ['07', '09', '11'] },
      { name: 'requests', chapters: ['12', '03', '02', '26'] },
      { name: 'tree', chapters: ['01'] },
      { name: 'disk', chapters: ['32', '20', '27'] },
    ],
  },
  {
    title: 'Between the servers',
    floors: [
      { name: 'who leads', chapters: ['08', '14', '15'] },
      { name: 'catching up', chapters: ['29', '16'] },
      { name: 'each write', chapters: ['31', '17', '18', '19'] },
      { name: 'who belongs', chapters: ['25'] },
    ],
  },
];

const IN_IT = new Set(HOUSE.flatMap(({ floors }) => floors.flatMap(({ chapters }) => chapters)));

/** Of protocols that are compared with ZooKeeper's, no server has anything in it. */
export const isInZooKeeper = (number: string): boolean => IN_IT.has(number);

const NAME_WIDTH = 13;

export function serverPicture(pieces: readonly Piece[], paint: Paint): string[] {
  return partsOfServer(pieces).flatMap(({ title, floors }) => [
    '',
    `  ${paint.bold(title)}`,
    ...floors.flatMap((floor) => floorLines(floor.name, floor.pieces, paint)),
  ]);
}

interface Part {
  readonly title: string;
  readonly floors: readonly { readonly name: string; readonly pieces: readonly Piece[] }[];
}

/** Each piece where its file is, from the client down to the disk, and then between the servers. */
export function partsOfServer(pieces: readonly Piece[]): Part[] {
  const piecesOf = (chapters: readonly string[]): readonly Piece[] =>
    chapters.flatMap((number) => pieces.filter((piece) => piece.number === number));
  return HOUSE.map(({ title, floors }) => ({
    title,
    floors: floors
      .map(({ name, chapters }) => ({ name, pieces: piecesOf(chapters) }))
      .filter((floor) => floor.pieces.length > 0),
  }));
}

/** As many pieces in a line as fit. */
function floorLines(name: string, pieces: readonly Piece[], paint: Paint): string[] {
  const { signs, terminal } = paint;
  const room = terminal.width - NAME_WIDTH - 6;
  const lines: string[] = [];
  let width = Number.POSITIVE_INFINITY;
  for (const { number, title, isYours } of pieces) {
    const sign = (isYours ? signs.passed : signs.open).padEnd(signs.passed.length);
    const text = `${sign} ${number} ${title}`;
    const shown = isYours ? paint.good(text) : paint.dim(text);
    if (width + text.length + 3 > room) {
      const label = lines.length === 0 ? name : '';
      lines.push(`  ${paint.dim(signs.lane)} ${label.padEnd(NAME_WIDTH)} ${shown}`);
      width = text.length;
    } else {
      lines.push(`${lines.pop()}   ${shown}`);
      width += text.length + 3;
    }
  }
  return lines;
}
