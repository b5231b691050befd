import { mkdirSync, mkdtempSync, readdirSync, readFileSync, rmSync, symlinkSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { dirname, join } from 'node:path';
import { gzipSync } from 'node:zlib';
import { zipSync } from 'fflate';
import { packTar } from 'modern-tar';
import { globSync } from 'tinyglobby';
import { afterEach, beforeEach, describe, expect, test } from 'vitest';
import { findLab, type Lab, loadLabs, projectRoot, projectWorkspace, readText } from '../project.node.js';
import { findSubmission, findSubmissions } from './submissions.node.js';

const labs = await loadLabs();
const LAB = findLab(labs, '11');
const ANSWER = readText(projectWorkspace.referenceFile(LAB));
const STARTER = readText(projectWorkspace.starterFile(LAB));
const FRAMING = readText(projectWorkspace.referenceFile(findLab(labs, '6')));
const version = (number: number): string => `${ANSWER}// version ${number}\n`;

let dir: string;
beforeEach(() => {
  dir = mkdtempSync(join(tmpdir(), 'zoowalk-class-'));
});
afterEach(() => rmSync(dir, { recursive: true, force: true }));

type Files = Readonly<Record<string, string | Uint8Array>>;

function write(files: Files): void {
  for (const [name, contents] of Object.entries(files)) {
    mkdirSync(dirname(join(dir, name)), { recursive: true });
    writeFileSync(join(dir, name), contents);
  }
}

const zip = (files: Files): Uint8Array =>
  zipSync(Object.fromEntries(Object.entries(files).map(([name, contents]) => [name, Buffer.from(contents)])));

const under = (prefix: string, files: Files): Files =>
  Object.fromEntries(Object.entries(files).map(([name, contents]) => [prefix + name, contents]));

/** For each submission: the student, the lab, the candidates or why there are none, and the files that are left out. */
async function find(lab: Lab | null = null, name = ''): Promise<string[][]> {
  return (await findSubmissions(labs, join(dir, name), lab)).map((each) => [
    each.student,
    each.lab?.number ?? '',
    ...(each.candidates === null ? [`${each.state}: ${each.reason}`] : each.candidates.map(({ path }) => path)),
    ...each.passedOver.map(({ file, reason }) => `-${file}: ${reason}`),
  ]);
}

test('submissions may be directories, archives or single files', async () => {
  write({
    'alice/expiry-queue.ts': '',
    'alice/src/framing.ts': '',
    'bob-expiry-queue.ts': '',
    'bob_expiry-queue (1).ts': 'other',
    'carol.zip': zip({ 'solutions/expiry-queue.ts': '' }),
    'dave.ts': ANSWER,
    'erin.ts': ANSWER.replaceAll('@lab', ''),
    '.DS_Store': '',
    'Thumbs.db': '',
  });
  expect(await find()).toEqual([
    ['alice', '06', 'alice/src/framing.ts'],
    ['alice', '11', 'alice/expiry-queue.ts'],
    ['bob', '11', 'bob-expiry-queue.ts', 'bob_expiry-queue (1).ts'],
    ['carol', '11', 'carol.zip/solutions/expiry-queue.ts'],
    ['dave', '11', 'dave.ts'],
    ['erin', '11', 'erin.ts'],
  ]);
});

test.each([false, true])(
  'UTF-16 without a byte order mark is named as the cause (big-endian: %s)',
  async (isSwapped) => {
    const bytes = Buffer.from(ANSWER, 'utf16le');
    write({ 'alice/expiry-queue.ts': isSwapped ? bytes.swap16() : bytes });
    expect((await find())[0]).toContain('missing: it is binary, or UTF-16 without a byte order mark');
  },
);

test('a submission that cannot be graded is listed with the reason', async () => {
  write({
    'alice/notes.txt': '',
    'bob.ts': '',
    'carol.pdf': '',
    'dave.rar': 'Rar!\0',
    'erin/framing.ts': 'x'.repeat(2e6),
  });
  const unsupported = 'it is not a zip or tar.gz archive; ask for a zip';
  const tooLarge = 'the file is larger than 1 MB';
  expect(await find()).toEqual([
    ['alice', '', 'missing: lab file not found, only alice/notes.txt'],
    ['bob.ts', '', 'missing: cannot tell the lab: pass it, as in --lab 11', '-bob.ts: unknown lab'],
    ['carol.pdf', '', 'missing: lab file not found, only carol.pdf'],
    ['dave.rar', '', `missing: ${unsupported}`, `-dave.rar: ${unsupported}`],
    ['erin', '06', `refused: ${tooLarge}`, `-erin/framing.ts: ${tooLarge}`],
  ]);
});

test("with --lab, a file may have any name, but must not be another lab's", async () => {
  write({ 'alice/my answer.ts': '', 'bob/expiry-queue.ts': STARTER, 'bob/z.ts': '', 'carol/framing.ts': FRAMING });
  expect(await find(LAB)).toEqual([
    ['alice', '11', 'alice/my answer.ts'],
    ['bob', '11', 'bob/expiry-queue.ts', 'bob/z.ts'],
    ['carol', '11', 'missing: expiry-queue.ts not found, only carol/framing.ts'],
  ]);
});

test.each([
  ...[' (1)', '(1)', '-1', '_2', ' - Copy', ' - Copy (2)', ' copy', ' copy 2', ' (copy)', ' (1)-1'].map(
    (suffix) => `expiry-queue${suffix}.ts`,
  ),
  ...['.txt', '.ts', '.before-1', '.bak', '~', ' (1)', '-1.txt'].map((suffix) => `expiry-queue.ts${suffix}`),
  ...['Expiry-Queue.TS', 'expiryQueue.ts', 'expiry_queue.ts', 'Copy of expiry-queue.ts'],
])('%s is recognized by its name alone', async (name) => {
  write({ [`alice/${name}`]: '', [`bob-${name.replace('Copy of ', '')}`]: '' });
  expect((await find()).map(([student, lab]) => `${student} ${lab}`)).toEqual(['alice 11', 'bob 11']);
});

test('candidates with fewer unwritten gaps come first, and identical ones are graded once', async () => {
  write(
    under('alice/', {
      'expiry-queue.ts': STARTER,
      'expiry-queue (1).ts': ANSWER.replaceAll('\n', '\r\n'),
      'expiry-queue (2).ts': ANSWER,
      'lab eleven.txt': version(1),
    }),
  );
  expect(await find()).toEqual([
    [
      'alice',
      '11',
      'alice/lab eleven.txt',
      'alice/expiry-queue (2).ts',
      'alice/expiry-queue.ts',
      '-alice/expiry-queue (1).ts: same as alice/expiry-queue (2).ts',
    ],
  ]);
});

test('of too many copies, the earliest are left out and named', async () => {
  for (let number = 1; number <= 11; number++) write({ [`alice/expiry-queue (${number}).ts`]: version(number) });
  const [row = []] = await find();
  expect([row[2], row.at(-1)]).toEqual([
    'alice/expiry-queue (11).ts',
    '-alice/expiry-queue (1).ts: not graded: more than 10 candidates',
  ]);
});

test('names that only resemble a copy or a download never join two students', async () => {
  const files = ['expiry-queue (1).ts', 'expiry-queue.ts', 'hw_11_1_alice.ts', 'hw_11_1_bob.ts', 's-1.ts', 's-2.ts'];
  const dirs = ['cs_2024_01_carol', 'cs_2024_02_dave'];
  for (const name of [...files, ...dirs.map((each) => `${each}/expiry-queue.ts`)]) write({ [name]: ANSWER });
  expect((await find()).map(([student]) => student)).toEqual([...dirs, ...files.map((name) => name.slice(0, -3))]);
});

test.each([
  ['lab_0_7001_ada.ts', 'lab_0_7002_bo.ts'],
  ['lab_11_7001_ada.ts', 'lab_11_7002_bo.ts'],
  ['lab_11_7001_expiry-queue.ts', 'lab_11_7002_expiry-queue.ts', 'Lab_11_7003_expiry-queue.ts'],
  ['sec_1_7001_ada.ts', 'sec_1_7002_bo.ts', 'sec_2_7003_cy.zip', 'sec_2_7004_di.pdf'],
  ['lab11-expiry-queue.ts', 'lab11-expiry-queue (1).ts', 'lab11-expiry-queue (2).ts', 'zoe.ts'],
])('%s, %s and the like get a row each', async (...names) => {
  for (const name of names) write({ [name]: ANSWER });
  const submissions = await findSubmissions(labs, dir, LAB);
  expect(new Set(submissions.map(({ student }) => student)).size).toBe(names.length);
  const isAmbiguous = !names[0].startsWith('lab_0');
  expect(submissions.some(({ doubt }) => doubt?.includes('move those into a directory'))).toBe(isAmbiguous);
});

describe('a whole project', () => {
  const SHIPPED = {
    'package.json': '{}',
    'vitest.config.ts': '',
    'chapters/11-session-buckets/expiry-queue.ts': ANSWER,
    'chapters - Copy/11-session-buckets/expiry-queue.ts': ANSWER,
    'labs/06-network-protocol/starter/framing.ts': readText(projectWorkspace.starterFile(findLab(labs, '6'))),
    'labs/11-session-buckets/starter/expiry-queue.ts': STARTER.replaceAll("'", '"'),
    'labs/11-session-buckets/lab.ts': '',
    'labs/11-session-buckets/grade-calls.ts': '',
    'labs/.progress/11-session-buckets/expiry-queue.ts.starter': STARTER,
    'labs/bugs/3/expiry-queue.ts': ANSWER,
    // A student's clone of c97c857c has this.
    'labs/runner/migration/released/e9dccb3/11-session-buckets.txt': ANSWER,
    'solutions/11-session-buckets/right/other.ts': ANSWER,
    'node_modules/zoowalk/expiry-queue.ts': ANSWER,
    'new-folder/scenarios/expiry-queue.ts': 'export const scenario = {};',
    'site/plugins/source-symbols.ts': '// @lab 11.2',
  };
  const OWN = 'labs/11-session-buckets/expiry-queue.ts';

  test.each([null, LAB])("has only the student's file and its backups as candidates (%#)", async (lab) => {
    const project = under('zoowalk/', { ...SHIPPED, [OWN]: version(1), [`${OWN}.before-1`]: version(2) });
    write({ 'alice.zip': zip({ ...project, [`__MACOSX/zoowalk/${OWN}`]: '', 'zoowalk/._expiry-queue.ts': '' }) });
    const row = ['alice', '11', `alice.zip/zoowalk/${OWN}`, `alice.zip/zoowalk/${OWN}.before-1`];
    expect(await find(lab)).toEqual([row]);
    expect(await find(lab, 'alice.zip')).toEqual([row]);
  });

  test('earns nothing for the reference solution, also through a link', async () => {
    write(under('alice/', SHIPPED));
    expect((await find(LAB))[0]?.slice(2)).toEqual([expect.stringMatching(/^missing: expiry-queue.ts not found/)]);
    if (process.platform === 'win32') return;
    symlinkSync(projectWorkspace.referenceFile(LAB), join(dir, 'alice', OWN));
    expect((await find(LAB))[0]?.[2]).toBe('missing: it is a link, not a regular file');
  });

  test('may have the answer in the starter', async () => {
    write(under('alice/', { ...SHIPPED, 'labs/11-session-buckets/starter/expiry-queue.ts': version(1) }));
    expect(await find()).toEqual([['alice', '11', 'alice/labs/11-session-buckets/starter/expiry-queue.ts']]);
  });
});

describe('a clone of this checkout', () => {
  const learnerFiles = labs.map(({ folder, manifest }) => `labs/${folder}/${manifest.file}*`);
  const generated = ['**/node_modules', 'dist', 'coverage', 'data', 'autograder', 'site/{api,build*}'];
  const paths = globSync('**', { cwd: projectRoot, ignore: [...learnerFiles, ...generated] });
  const CLONE: Files = Object.fromEntries(paths.map((path) => [path, readFileSync(join(projectRoot, path))]));
  const CAPSTONE = findLab(labs, '33');
  const NOTHING = [expect.any(String), expect.any(String), expect.stringMatching(/^missing: .* not found, only /)];

  test('has no submission, as a directory or as a zip with CRLF line endings', async () => {
    const withCrlf = paths.map((path) => [path, String(CLONE[path]).replaceAll('\n', '\r\n')]);
    write({ ...under('alice/', CLONE), 'bob.zip': zip(under('zoowalk-main/', Object.fromEntries(withCrlf))) });
    for (const lab of [null, CAPSTONE]) {
      expect(await find(lab)).toEqual([NOTHING, NOTHING]);
      for (const name of ['alice', 'bob.zip']) expect(await find(lab, name)).toEqual([NOTHING]);
    }
    expect(await findSubmission(labs, join(dir, 'alice'), CAPSTONE)).toMatchObject({
      candidates: null,
      passedOver: [],
    });
  });

  test("is a class if it is the teacher's own, so that students' folders in it keep their rows", async () => {
    const others = readdirSync(projectRoot).filter((name) => name !== 'deploy' && name !== 'scripts');
    const excluded = others.map((name) => join(projectRoot, name));
    const rows = await findSubmissions(labs, projectRoot, LAB, excluded);
    expect(rows.map(({ student }) => student)).toEqual(['deploy', 'scripts']);
  });

  test("has the student's own files, also in odd places and as copies of the project's", async () => {
    const own = {
      'labs/33-outlook/zab.ts': readText(projectWorkspace.referenceFile(CAPSTONE)),
      'labs/33-outlook/steps/02-power-loss.ts': '// 1',
      'draft.ts': '// 2',
      'my work/final.txt': `${readText(projectWorkspace.starterFile(CAPSTONE))}// 3`,
      'solutions/33-outlook/zab.ts': readText(join(projectRoot, 'solutions/33-outlook/steps/01-replicate-a-write.ts')),
      'traces/mine.ts': readText(projectWorkspace.starterFile(CAPSTONE)).replaceAll('@lab', ''),
    };
    write({ 'alice.zip': zip({ ...CLONE, ...own }) });
    const [row = []] = await find(CAPSTONE);
    expect(row.slice(2).sort()).toEqual(Object.keys(under('alice.zip/', own)).sort());
  });
});

const asHtml = (text: string): string =>
  text.replaceAll('&', '&amp;').replaceAll('<', '&lt;').replaceAll("'", '&#39;').replaceAll('\n', '<br />');

const CANVAS: Files = {
  'doejane_11_501_expiry-queue-1.ts': ANSWER,
  'doejane_11_502_report.pdf': '',
  'doejane_LATE_12_503_lab11.zip': zip({ 'a.zip': zip({ 'lab\\expiry-queue.ts': ANSWER }) }),
  'müller_13_504_expiry-queue.ts': Buffer.from(`\ufeff${ANSWER}`, 'utf16le'),
  'müller_13_505_expiry-queue.ts': Buffer.from(`\ufeff${ANSWER}`, 'utf16le').swap16(),
  'roe_14_text.html': `<html><head><title>Lab: Roe</title></head><h1>Lab: Roe</h1><div>${asHtml(ANSWER)}</div></html>`,
  'LATE_anon_x7Yz2_506_lab.zip': ANSWER,
};
const CANVAS_STUDENTS = ['anon x7Yz2 late', 'doejane 11', 'doejane 12 late', 'müller 13', 'roe 14'];

const MOODLE: Files = {
  'Jane Doe_11_assignsubmission_file_/expiry-queue.ts': ANSWER,
  'Jane Doe_11_assignsubmission_onlinetext_/onlinetext.html': '<p>See the file.</p>',
  'Jane Doe_12_assignsubmission_file/lab.tar.gz': gzipSync(
    await packTar([
      {
        header: { name: `./${'long/'.repeat(9).padStart(120, 'x')}a.ts`, size: Buffer.byteLength(ANSWER) },
        body: ANSWER,
      },
    ]),
  ),
  'Mu\u0308ller_13_assignsubmission_file_expiry-queue (1).ts': ANSWER,
  'Müller_13_assignsubmission_file_notes.txt': '',
  '李雷_14_assignsubmission_onlinetext_onlinetext.html': `<body><p>${asHtml(ANSWER)}</p></body>`,
};
const MOODLE_STUDENTS = ['Jane Doe 11', 'Jane Doe 12', 'Müller 13', '李雷 14'];

describe.each([
  ['Canvas', CANVAS, CANVAS_STUDENTS],
  ['Moodle', MOODLE, MOODLE_STUDENTS],
])('a download from %s has one submission per student', (_, download, students) => {
  test.each<[string, Files, string]>([
    ['unpacked', download, ''],
    ['as the argument', { 'all.zip': zip(download) }, 'all.zip'],
    ['in a directory', { 'all.zip': zip(download) }, ''],
    ['unpacked beside itself', { 'all.zip': zip(download), ...under('all/', download) }, ''],
    ['unpacked and compressed again', { 'all.zip': zip(under('class/all/', download)) }, 'all.zip'],
    ['after an earlier run', { ...download, 'grades.csv': '', 'grades-excel.csv': '', 'out/grades.json': '' }, ''],
  ])('%s', async (_, files, name) => {
    write(files);
    const before = readdirSync(dir, { recursive: true });
    for (const lab of [null, LAB]) {
      const submissions = await findSubmissions(labs, join(dir, name), lab);
      expect(submissions.map(({ lms }) => `${lms?.name} ${lms?.id}${lms?.isLate ? ' late' : ''}`)).toEqual(students);
      for (const { candidates } of submissions)
        expect(candidates?.map(({ text }) => text.trim())).toEqual([ANSWER.trim()]);
    }
    expect(readdirSync(dir, { recursive: true })).toEqual(before);
  });
});

test('the student column has the prefix that the LMS added, and each lab of a student has a row', async () => {
  write({
    'doe_LATE_11_501_expiry-queue.ts': ANSWER,
    'doe_LATE_11_502_framing-1.ts': '',
    'Jo Roe_12_assignsubmission_file_/expiry-queue.ts': ANSWER,
  });
  expect((await find()).map((row) => row.slice(0, 2))).toEqual([
    ['Jo Roe_12_assignsubmission_file_', '11'],
    ['doe_LATE_11_502', '06'],
    ['doe_LATE_11_501', '11'],
  ]);
});

test('a compressed directory of students is a class', async () => {
  write({ 'all.zip': zip({ 'class/alice/expiry-queue.ts': '', 'class/bob-expiry-queue.ts': '' }) });
  expect((await find(null, 'all.zip')).map(([student]) => student)).toEqual(['alice', 'bob']);
});

test('a bad archive is named, and costs neither another student nor another file', async () => {
  const good = zip({ 'expiry-queue.ts': ANSWER });
  const nested = [1, 2, 3].reduce((inner) => zip({ 'a.zip': inner }), good);
  write({ 'alice/a.zip': good.subarray(0, 100), 'alice/b.zip': good, 'bob.zip': nested, 'carol.zip': good });
  expect(await find()).toEqual([
    ['alice', '11', 'alice/b.zip/expiry-queue.ts', expect.stringMatching(/^-alice\/a.zip: the archive is damaged/)],
    ['bob', '', 'refused: it is inside 3 other archives', '-bob.zip/a.zip/a.zip/a.zip: it is inside 3 other archives'],
    ['carol', '11', 'carol.zip/expiry-queue.ts'],
  ]);
  await expect(find(null, 'alice/a.zip')).rejects.toThrow(/Cannot read .*a\.zip: the archive is damaged/);
});

test('an archive that inflates beyond the limit is refused', async () => {
  const outer = Buffer.from(zip({ 'inner.zip': 'x' }));
  outer.writeUInt32LE(600e6, outer.lastIndexOf('PK\x01\x02') + 24);
  write({ 'alice.zip': outer });
  expect((await find())[0]?.[2]).toBe('refused: over the limit of 500 MB or 200000 files; ask for only the lab file');
});

test("the limits on a student's files and archives do not cost the answer", async () => {
  const many = (count: number, extension: string, contents: Uint8Array): Files =>
    Object.fromEntries(Array.from({ length: count }, (_, index) => [`a${index + 100}${extension}`, contents]));
  const files = { ...many(200, '.txt', Buffer.from('')), ...many(20, '.zip', zip({})), 'expiry-queue.ts': ANSWER };
  write({ 'alice.zip': zip({ ...files, [`${'d/'.repeat(20)}a.ts`]: '' }) });
  expect((await find())[0]?.slice(2)).toEqual([
    'alice.zip/expiry-queue.ts',
    '-alice.zip/a119.zip: there are more than 20 archives',
    `-alice.zip${'/d'.repeat(16)}: it is more than 16 directories deep`,
    '-alice.zip/a299.txt: not read: there are more than 200 source files',
  ]);
});
