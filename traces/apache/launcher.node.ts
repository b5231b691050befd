/** Starts Apache's servers and shells, each with a debugger agent. */
import { fileURLToPath } from 'node:url';
import { type ApacheServerOptions, startApacheServer } from '#tests/peers/apache-server.node.js';
import { createClassArchive, jvmOptions, runJava } from '#tests/peers/java.node.js';
import { assertJdkInstalled } from '#tests/peers/jdk.node.js';
import { resolveJavaPeers } from '#tests/peers/maven.node.js';
import { assertInstalled, javaBinary, peers } from '#tests/peers/peers.node.js';
import { spawnInteractive } from '#tests/processes/interactive-process.node.js';
import { type Launcher, PATIENCE_MS } from '../run/real-stage.node.js';
import type { SlowPart } from '../run/stage.js';
import type { Scenario } from '../scenario.js';

export interface Debugger extends Pick<Launcher, 'record' | 'pause' | 'stall'> {
  /** @returns the `-agentlib` option for a process that is about to start */
  agentOption(process: string): Promise<string>;
}

/** A debugger stalls a part of a server by holding its thread here. The first has the log's lock, as during a slow fsync. */
export const STALL_METHODS: Readonly<Record<SlowPart, string>> = {
  disk: 'org.apache.zookeeper.server.persistence.FileTxnLog.commit',
  'commit thread': 'org.apache.zookeeper.server.quorum.CommitProcessor.processWrite',
};

const RECIPE_CLIENT = fileURLToPath(new URL('../clients/RecipeClient.java', import.meta.url));

const PROPERTIES = {
  // By default, a server that has waited a while for a quorum repeats its vote only once a minute.
  'zookeeper.fastleader.maxNotificationInterval': '2000',
  // By default, a pause of ten seconds during a handshake closes the connection.
  'zookeeper.nio.sessionlessCnxnTimeout': String(PATIENCE_MS),
  // A follower gives up on a slow leader after five attempts. A leader that needs it would then wait for `initLimit`.
  'zookeeper.leaderConnectDelayDuringRetryMs': '2000',
};

const INVOKE_MBEANS = fileURLToPath(new URL('./InvokeMBeans.java', import.meta.url));

/** Downloads what is missing. The reader's own distribution needs no Maven. */
export async function prepareJava(): Promise<void> {
  if (process.env.ZOOWALK_APACHE_HOME) return assertJdkInstalled();
  resolveJavaPeers();
  await createClassArchive();
}

export type ServerOptionsOf = (name: string) => ApacheServerOptions;

export function apacheLauncher(
  { properties }: Scenario,
  { agentOption, ...controls }: Debugger,
  serverOptionsOf?: ServerOptionsOf,
): Launcher {
  return {
    isApache: true,
    ...controls,
    async invokeMBeans(pid, operation) {
      // By default, the attach gives up after ten seconds.
      const args = ['-Dsun.tools.attach.attachTimeout=300000', INVOKE_MBEANS, String(pid), operation];
      const { exitCode, stderr } = await runJava(args);
      if (exitCode !== 0) throw new Error(`cannot invoke ${operation} over JMX:\n${stderr}`);
    },
    startServer: async (name, files) =>
      startApacheServer({
        ...files,
        ...serverOptionsOf?.(name),
        ready: 'spawned',
        properties: { ...PROPERTIES, ...properties },
        agentOption: await agentOption(name),
      }),
    startShell: async (name, args) =>
      spawnInteractive(javaBinary, [
        await agentOption(name),
        ...jvmOptions(),
        'org.apache.zookeeper.ZooKeeperMain',
        ...args,
      ]),
    async startRecipeClient(name, args) {
      // A distribution in ZOOWALK_APACHE_HOME does not include it.
      assertInstalled(peers.curator);
      return spawnInteractive(javaBinary, [await agentOption(name), ...jvmOptions(), RECIPE_CLIENT, ...args]);
    },
  };
}
