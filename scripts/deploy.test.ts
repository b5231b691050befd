/**
 * Tests deploy/ without Docker, Kubernetes or systemd: the files go through their validators, and the commands of the
 * image and the pods run as local processes.
 */
import { execFileSync } from 'node:child_process';
import { once } from 'node:events';
import { mkdirSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { createRequire } from 'node:module';
import { createConnection } from 'node:net';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, beforeAll, describe, expect, test } from 'vitest';
import { freePort } from '#runtime/node/free-port.node.js';
import { sendFourLetterWord } from '#tests/clients/four-letter-word.node.js';
import { siteText } from '#tests/harness/chapter-text.node.js';
import { describeWithPeers } from '#tests/harness/describe-servers.js';
import { eventually } from '#tests/harness/eventually.node.js';
import { runOrThrow } from '#tests/harness/packed-package.node.js';
import { isLinux } from '#tests/harness/platform.node.js';
import { projectPath } from '#tests/harness/project-files.node.js';
import { peers } from '#tests/peers/peers.node.js';
import { runProgram, spawnManaged } from '#tests/processes/child-process.node.js';

/** Loads the validators with `require`, because the Kubernetes models are selected by name at run time. */
const load = createRequire(import.meta.url);
const { validate } = load('dockerfile-utils') as { validate(text: string, settings: object): unknown[] };
const { parseAllDocuments } = load('yaml') as { parseAllDocuments(text: string): { toJS(): unknown }[] };

const readDeployFile = (name: string): string => readFileSync(projectPath('deploy', name), 'utf8');

let scratch: string;
/** An environment with `zoowalk` on the PATH, as in the image. */
let env: NodeJS.ProcessEnv;
const stopFunctions: (() => Promise<void>)[] = [];

beforeAll(async () => {
  scratch = mkdtempSync(join(tmpdir(), 'zoowalk-deploy-'));
  const pack = await runOrThrow(
    'npm',
    ['pack', '--json', '--ignore-scripts', '--pack-destination', scratch],
    projectPath(),
  );
  const [{ filename }] = JSON.parse(pack.stdout) as [{ filename: string }];
  const prefix = join(scratch, 'image');
  const options = ['--global', '--prefix', prefix, '--offline', '--no-audit'];
  await runOrThrow('npm', ['install', ...options, join(scratch, filename)], scratch);
  env = { ...process.env, PATH: `${join(prefix, 'bin')}:${process.env.PATH}` };
});
afterAll(async () => {
  for (const stop of stopFunctions) await stop();
  rmSync(scratch, { recursive: true, force: true });
});

/**
 * Starts a program that runs until the tests end.
 * @returns a function that kills it earlier
 */
function start(command: string, args: readonly string[], extraEnv: NodeJS.ProcessEnv = {}): () => Promise<void> {
  const child = spawnManaged(command, args, { stdio: 'ignore', cwd: scratch, env: { ...env, ...extraEnv } });
  const exited = new Promise<void>((resolve) => child.once('close', () => resolve()));
  const stop = (): Promise<void> => {
    child.kill('SIGKILL');
    return exited;
  };
  stopFunctions.push(stop);
  return stop;
}

describe('the Dockerfile', () => {
  const text = readDeployFile('Dockerfile');

  test('passes its linter', () => {
    expect(validate(text, {})).toEqual([]);
    expect(validate(text.replace('WORKDIR', 'WORKDRI'), {})).toHaveLength(1);
  });

  test('keeps its data from other users, and its examples publish only on loopback', () => {
    expect(text).toContain('mkdir -m 700 /data ');
    expect(new Set(text.match(/--publish \S+/g))).toEqual(new Set(['--publish 127.0.0.1:2181:2181']));
  });

  test('has an entry point that starts a standalone server on all of the container’s addresses', async () => {
    const execForm = (name: string): string[] =>
      JSON.parse(new RegExp(`^${name} (\\[.*\\])$`, 'm').exec(text)?.[1] ?? '[]');
    const port = await freePort();
    const [program, ...args] = [...execForm('ENTRYPOINT'), ...execForm('CMD')];
    const localArgs = args.map((arg) => arg.replace('=/data', `=${scratch}/data`).replace('=2181', `=${port}`));
    expect(localArgs.join()).not.toBe(args.join());
    start(program as string, localArgs);
    await eventually('the server is serving', async () =>
      (await sendFourLetterWord(port, 'srvr').catch(() => '')).includes('Mode: standalone'),
    );
    // A server on localhost would refuse this address, as it would the one that a published port leads to.
    if (isLinux) await once(createConnection(port, '127.0.0.2').end().resume(), 'close');
  });
});

interface Manifest {
  readonly apiVersion: string;
  readonly kind: string;
  readonly data?: Record<string, string>;
  readonly spec?: {
    readonly replicas: number;
    readonly template: {
      readonly metadata: { readonly labels: object };
      readonly spec: { readonly containers: [Container] };
    };
  };
}
interface Container {
  readonly command: string[];
  readonly env: { readonly name: string; readonly value: string }[];
  readonly args: string[];
  readonly readinessProbe: { readonly exec: { readonly command: string[] } };
}

describe('the Kubernetes manifest', () => {
  const manifests = parseAllDocuments(readDeployFile('kubernetes.yaml')).map((document) => document.toJS() as Manifest);
  const ofKind = (kind: string): Manifest => manifests.find((manifest) => manifest.kind === kind) as Manifest;

  test.each(manifests.map((manifest) => [manifest.kind, manifest] as const))(
    'has a %s that matches its schema',
    async (kind, manifest) => {
      const models = await import(`kubernetes-models/${manifest.apiVersion}`);
      const check = (json: object): void => new models[kind](json).validate();
      expect(() => check(manifest)).not.toThrow();
      expect(() => check({ ...manifest, metadata: 'none' })).toThrow();
    },
  );

  test('lets only the ensemble’s pods reach the quorum and election ports', () => {
    const podSelector = { matchLabels: ofKind('StatefulSet').spec?.template.metadata.labels };
    expect(ofKind('NetworkPolicy').spec).toEqual({
      podSelector,
      policyTypes: ['Ingress'],
      ingress: [{ ports: [{ port: 2181 }] }, { ports: [{ port: 2888 }, { port: 3888 }], from: [{ podSelector }] }],
    });
  });

  test('has pods that form an ensemble, and are ready only with a quorum', async () => {
    const { replicas, template } = ofKind('StatefulSet').spec ?? expect.fail();
    const [container] = template.spec.containers;
    const pods: { readonly port: number; readonly server: string }[] = [];
    let zooCfg = ofKind('ConfigMap').data?.['zoo.cfg'] ?? '';
    for (let ordinal = 0; ordinal < replicas; ordinal++) {
      const port = await freePort();
      const address = `zoowalk-${ordinal}.zoowalk:2888:3888;2181`;
      expect(zooCfg).toContain(`server.${ordinal + 1}=${address}\n`);
      zooCfg = zooCfg.replace(address, `127.0.0.1:${await freePort()}:${await freePort()};127.0.0.1:${port}`);
      pods.push({ port, server: String(ordinal + 1) });
    }
    const startPod = (ordinal: number): (() => Promise<void>) => {
      const root = join(scratch, `pod-${ordinal}`);
      for (const folder of ['data', 'conf']) mkdirSync(join(root, folder), { recursive: true });
      const atRoot = (text: string): string => text.replace(/\/(data|conf)\b/g, `${root}/$1`);
      writeFileSync(join(root, 'conf/zoo.cfg'), `${atRoot(zooCfg)}admin.enableServer=false\n`);
      // Read-only mode must not count as ready.
      const readOnlyCommand = 'zoowalk server -Dreadonlymode.enabled=true';
      const [program, ...args] = [...container.command, ...container.args].map((text) =>
        atRoot(text).replace('zoowalk server', readOnlyCommand),
      );
      const podEnv = Object.fromEntries(container.env.map(({ name, value }) => [name, value]));
      return start(program as string, args, { ...podEnv, HOSTNAME: `zoowalk-${ordinal}` });
    };
    const isReady = async (ordinal: number): Promise<boolean> => {
      const probe = container.readinessProbe.exec.command;
      const [program, ...args] = probe.map((word) => word.replace('2181', String(pods[ordinal]?.port)));
      return (await runProgram(program as string, args)).exitCode === 0;
    };
    const manual = siteText('operations/monitoring.md');
    expect(manual.source).toContain(container.readinessProbe.exec.command.join('\n    - '));

    const stops = pods.map((_, ordinal) => startPod(ordinal));
    for (const ordinal of pods.keys()) await eventually(`pod ${ordinal} is ready`, () => isReady(ordinal));
    // Kill two of the three pods, so the third loses its quorum.
    for (const stop of stops.slice(1)) await stop();
    await eventually('the last pod answers reads', async () =>
      (await sendFourLetterWord(pods[0]?.port ?? 0, 'srvr').catch(() => '')).includes('Mode: read-only'),
    );
    expect(await isReady(0)).toBe(false);
  });
});

test('the systemd unit waits for the manual’s directories, can write to them, and keeps other users out', () => {
  const unit = readDeployFile('zoowalk.service');
  const words = (key: string): string[] => new RegExp(`^${key}=(.*)$`, 'm').exec(unit)?.[1]?.split(' ') ?? [];
  const { source } = siteText('operations/ensemble.md');
  const directories = source.match(/(?<=^data(?:Log)?Dir=).*/gm) ?? [];
  const zooCfg = words('ExecStart').at(-1) ?? '';
  expect(source).toContain(`mkdir -p -m 700 ${directories.join(' ')}\n`);
  expect(source).toContain(`zoowalk server ${zooCfg}\``);
  expect(words('RequiresMountsFor')).toEqual(directories);
  for (const path of [...directories, zooCfg])
    expect(
      words('ReadWritePaths').some((parent) => path.startsWith(`${parent}/`)),
      path,
    ).toBe(true);
  expect(words('UMask')).toEqual(['0077']);
});

describeWithPeers([peers.systemd], 'the systemd unit', () => {
  const verify = (text: string): string => {
    const path = join(scratch, 'zoowalk.service');
    writeFileSync(path, text);
    try {
      return execFileSync('systemd-analyze', ['verify', path], { encoding: 'utf8', stdio: 'pipe' });
    } catch (error) {
      return String((error as { stderr: unknown }).stderr);
    }
  };

  test('passes systemd-analyze without warnings', () => {
    expect(verify(readDeployFile('zoowalk.service'))).toBe('');
    expect(verify(readDeployFile('zoowalk.service').replace('/usr/bin/env', 'env/is/nowhere'))).not.toBe('');
  });
});
