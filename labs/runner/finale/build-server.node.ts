/**
 * The command `zoowalk` with files of learners in the place of ours, in one file that starts as fast as ours does. An error
 * in it names the place in the learner's file.
 */
import { execFile } from 'node:child_process';
import { copyFileSync, existsSync, readFileSync } from 'node:fs';
import { basename, join, sep } from 'node:path';
import { promisify } from 'node:util';
import { build, type Plugin } from 'rolldown';
import { createTempDirectory, removeTempDirectory } from '#runtime/node/temp-directory.node.js';
import { type Lab, LabError, type Workspace } from '../project.node.js';

const RECORDS_DIR = 'chapters/05-jute/records';
/** The lab whose file is in no server, but makes a part of it. */
const COMPILER_LAB = '05';

export interface ServerBuild extends Disposable {
  /** What Node.js is called with to run the command `zoowalk`. */
  readonly program: readonly string[];
  /** The same for a program that uses the learner's client. */
  readonly client: readonly string[];
}

/** @throws {LabError} (as a rejection) the files can't be put together; the message names the one that is to blame */
export async function buildServer(workspace: Workspace, labs: readonly Lab[]): Promise<ServerBuild> {
  // Laid out as the package is: the command looks for its version there.
  const dir = createTempDirectory();
  const dispose = (): void => removeTempDirectory(dir);
  try {
    copyFileSync(workspace.path('package.json'), join(dir, 'package.json'));
    const compiler = labs.find(({ number }) => number === COMPILER_LAB);
    const plugins = compiler === undefined ? [] : [recordsPlugin(await compileRecords(workspace, compiler, dir))];
    await build({
      input: {
        zoowalk: workspace.path('chapters/zoowalk.node.ts'),
        client: workspace.path('labs/runner/finale/learner-client.node.ts'),
      },
      cwd: workspace.root,
      platform: 'node',
      external: ['tsx/esm/api'],
      resolve: { conditionNames: [...labs.map(({ condition }) => condition), 'import', 'node', 'default'] },
      transform: { target: 'node20' },
      plugins,
      logLevel: 'silent',
      output: { dir: join(dir, 'dist'), format: 'esm', chunkFileNames: '[name].js', sourcemap: true },
    });
  } catch (error) {
    dispose();
    throw error instanceof LabError ? error : toBuildError(workspace, labs, error as Error);
  }
  const nodeArgs = (name: string): string[] => ['--enable-source-maps', join(dir, 'dist', `${name}.js`)];
  return { program: nodeArgs('zoowalk'), client: nodeArgs('client'), [Symbol.dispose]: dispose };
}

/** The records of all messages, as the learner's compiler writes them. @returns their folder */
async function compileRecords(workspace: Workspace, lab: Lab, dir: string): Promise<string> {
  const out = join(dir, 'records');
  const args = [
    ...[`--conditions=${lab.condition}`, '--import', 'tsx', 'chapters/05-jute/main.node.ts'],
    ...['-o', out, '--import-prefix', '#05-jute/records/', 'chapters/05-jute/zookeeper'],
  ];
  try {
    await promisify(execFile)(process.execPath, args, { cwd: workspace.root });
    return out;
  } catch (error) {
    const { stderr = '' } = error as { stderr?: string };
    throw labFileError(lab, `compiles no records:\n${stderr.trim()}`);
  }
}

const recordsPlugin = (dir: string): Plugin => ({
  name: 'records',
  load(id) {
    const path = join(dir, basename(id));
    if (!id.replaceAll('\\', '/').includes(`/${RECORDS_DIR}/`) || !existsSync(path)) return null;
    return { code: readFileSync(path, 'utf8'), moduleType: 'ts' };
  },
});

const labFileError = ({ number, manifest }: Lab, problem: string): LabError =>
  new LabError(
    `Your ${manifest.file} of lab ${Number(number)} ${problem}\n\nLook at it with: npm run lab ${Number(number)}`,
  );

/** Of an error that names no file of the learner's, everything is told. */
function toBuildError(workspace: Workspace, labs: readonly Lab[], error: Error): LabError {
  const message = error.message.replaceAll(`${workspace.root}${sep}`, '');
  const lab = labs.find(
    (each) => message.replaceAll(sep, '/').includes(`labs/${each.folder}/`) || message.includes(each.specifier),
  );
  return lab === undefined ? new LabError(message) : labFileError(lab, `does not fit into a server:\n\n${message}`);
}
