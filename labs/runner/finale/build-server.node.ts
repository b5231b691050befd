/**
 * Bundles the `zoowalk` command with the learner's files in place of the reference, so that it starts as fast as the
 * normal build. Source maps make stack traces point into the learner's files.
 */
import { execFile } from 'node:child_process';
import { copyFileSync, existsSync, readFileSync } from 'node:fs';
import { basename, join, sep } from 'node:path';
import { promisify } from 'node:util';
import { build, type Plugin } from 'rolldown';
import { createTempDirectory, removeTempDirectory } from '#runtime/node/temp-directory.node.js';
import { type Lab, LabError, type Workspace } from '../project.node.js';

const RECORDS_DIR = 'chapters/05-jute/records';
/** This lab's file is not part of the server, but generates code that is. */
const COMPILER_LAB = '05';

export interface ServerBuild extends Disposable {
  /** The Node.js arguments that run the `zoowalk` command. */
  readonly program: readonly string[];
  /** The Node.js arguments that run learner-client.node.ts. */
  readonly client: readonly string[];
  /** The Node.js arguments that run client-driver.node.ts. */
  readonly benchDriver: readonly string[];
  /** The path of the bundled profiler.node.ts. */
  readonly profiler: string;
}

/**
 * @param answers builds the same server as for the learner's files, but with the reference solutions or the starters
 * @throws {LabError} (as a rejection) if the build fails; the message names the responsible file
 */
export async function buildServer(
  workspace: Workspace,
  labs: readonly Lab[],
  answers: 'learner' | 'reference' | 'starter' = 'learner',
): Promise<ServerBuild> {
  // Mirror the package layout, because the command reads its version from package.json.
  const dir = createTempDirectory();
  const dispose = (): void => removeTempDirectory(dir);
  try {
    copyFileSync(workspace.path('package.json'), join(dir, 'package.json'));
    const compiler = labs.find(({ number }) => number === COMPILER_LAB);
    const plugins = compiler === undefined ? [] : [recordsPlugin(await compileRecords(workspace, compiler, dir))];
    if (answers !== 'learner') plugins.push(answersPlugin(labs, (lab) => workspace[`${answers}File`](lab)));
    await build({
      input: {
        zoowalk: workspace.path('chapters/zoowalk.node.ts'),
        client: workspace.path('labs/runner/finale/learner-client.node.ts'),
        driver: workspace.path('labs/runner/bench/client-driver.node.ts'),
        profiler: workspace.path('labs/runner/bench/profiler.node.ts'),
      },
      cwd: workspace.root,
      platform: 'node',
      external: ['tsx/esm/api'],
      resolve: { conditionNames: [...labs.map(({ condition }) => condition), 'import', 'node', 'default'] },
      transform: { target: 'node26' },
      plugins,
      logLevel: 'silent',
      output: { dir: join(dir, 'dist'), format: 'esm', chunkFileNames: '[name].js', sourcemap: true },
    });
  } catch (error) {
    dispose();
    throw error instanceof LabError ? error : toBuildError(workspace, labs, error as Error);
  }
  const nodeArgs = (name: string): string[] => ['--enable-source-maps', join(dir, 'dist', `${name}.js`)];
  return {
    program: nodeArgs('zoowalk'),
    client: nodeArgs('client'),
    benchDriver: nodeArgs('driver'),
    profiler: join(dir, 'dist', 'profiler.js'),
    [Symbol.dispose]: dispose,
  };
}

/** Generates the protocol records with the learner's Jute compiler. @returns their directory */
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
    throw labFileError(lab, `failed to compile the records:\n${stderr.trim()}`);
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

const answersPlugin = (labs: readonly Lab[], fileOf: (lab: Lab) => string): Plugin => ({
  name: 'answers',
  resolveId(specifier) {
    const lab = labs.find((each) => each.specifier === specifier);
    return lab === undefined ? null : fileOf(lab);
  },
});

const labFileError = ({ number, manifest }: Lab, problem: string): LabError =>
  new LabError(
    `Your ${manifest.file} from lab ${Number(number)} ${problem}\n\nFor details: npm run lab ${Number(number)}`,
  );

/** An error that names none of the learner's files is reported as is. */
function toBuildError(workspace: Workspace, labs: readonly Lab[], error: Error): LabError {
  const message = error.message.replaceAll(`${workspace.root}${sep}`, '');
  const lab = labs.find(
    (each) => message.replaceAll(sep, '/').includes(`labs/${each.folder}/`) || message.includes(each.specifier),
  );
  return lab === undefined
    ? new LabError(message)
    : labFileError(lab, `cannot be built into the server:\n\n${message}`);
}
