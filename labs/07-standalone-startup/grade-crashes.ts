/** The real server with the learner's processor, under clients that pipeline writes until the power fails. */
import { KeeperException } from '#06-network-protocol/error-codes.js';
import type { ServerConfig } from '#07-standalone-startup/config/server-config.js';
import type { ZooKeeper } from '#10-client-cnxn/zookeeper.js';
import type { SimulatedAttempt } from '../runner/checks/simulated-attempt.js';

const WRITERS = ['w1', 'w2', 'w3'];
const DEPTH = 4;
const CRASHES = 3;
/** How many writes each client has acknowledged before the power may fail. */
const MIN_WRITES = 6;
const PATIENCE_MS = 2000;

export async function writeThroughCrashes(attempt: SimulatedAttempt, config: Partial<ServerConfig>): Promise<void> {
  const zoo = attempt.server({ config });
  const { simulation } = zoo;
  await zoo.settle(zoo.start());
  for (let crash = 1; crash <= CRASHES; crash++) {
    const clients = await zoo.settle(Promise.all(WRITERS.map((name) => zoo.connect(name))));
    const writers = clients.map((client, index) => new Writer(client, `/${WRITERS[index]}-${crash}`));
    const haveWritten = (): boolean => writers.every(({ acknowledged }) => acknowledged >= MIN_WRITES);
    await simulation.run({ until: haveWritten, untilMs: simulation.nowMs + PATIENCE_MS });
    await simulation.runFor(attempt.random.betweenMs([0, 5]));
    attempt.checkServers();
    attempt.assert(haveWritten(), 'the writes are answered', `some wait for more than ${PATIENCE_MS} ms`);
    for (const name of WRITERS) simulation.machine(name).kill();
    zoo.crash();
    await zoo.settle(zoo.restart());
    for (const { path, acknowledged } of writers) {
      const version = zoo.server?.tree.get(path)?.version ?? -1;
      const got = version < 0 ? 'it does not exist' : `version ${version}`;
      attempt
        .safety('committed-writes-survive')
        .assert(version >= acknowledged, `${path} has version ${acknowledged} or later, as acknowledged`, got);
    }
    for (const name of WRITERS) simulation.machine(name).restart();
  }
}

/** Each write expects the version that the one before it produces, so only an unbroken sequence succeeds. */
class Writer {
  readonly path: string;
  /** The latest version that the server has acknowledged. */
  acknowledged = -1;
  private readonly client: ZooKeeper;
  private sent = 0;

  constructor(client: ZooKeeper, path: string) {
    this.client = client;
    this.path = path;
    client.create(path).catch(ignoreServerError);
    for (let i = 0; i < DEPTH; i++) this.write();
  }

  private write(): void {
    this.client.setData(this.path, 'x', this.sent++).then(({ version }) => {
      this.acknowledged = version;
      this.write();
    }, ignoreServerError);
  }
}

/** The writer then stops, which the check reports. */
function ignoreServerError(error: unknown): void {
  if (!(error instanceof KeeperException)) throw error;
}
