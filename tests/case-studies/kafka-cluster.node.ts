/** Real Kafka brokers in a deployment, and the znodes that describe them. */
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { formatProperties } from '#07-standalone-startup/config/properties-writer.js';
import { CONTROLLER_PATH } from '#24-kafka-and-dubbo/kafka-layout.js';
import { freePort } from '#runtime/node/free-port.node.js';
import type { Deployment } from '#tests/case-studies/deployment.node.js';
import type { JavaProcess } from '#tests/case-studies/java-process.node.js';
import { LOOPBACK } from '#tests/case-studies/wiretap.node.js';

export interface KafkaBroker {
  readonly id: number;
  readonly address: string;
  readonly jvm: JavaProcess;
}

const BROKER_CONFIG = {
  // These timers would change the partitions' state at unpredictable moments.
  'auto.leader.rebalance.enable': 'false',
  'replica.lag.time.max.ms': '600000',
  // The cleaner's buffer alone takes 128 MB.
  'log.cleaner.enable': 'false',
  'num.network.threads': '1',
  'num.io.threads': '2',
};

/** The log has this line once a broker serves clients. */
const STARTED = /\[KafkaServer id=\d+\] started/;

/**
 * Starts Kafka's own main class, and does not wait for it.
 * @param name also names its data directory, so a restarted broker finds its messages
 */
export async function launchBroker(deployment: Deployment, id: number, name = `w${id}`): Promise<KafkaBroker> {
  const address = `${LOOPBACK}:${await freePort()}`;
  const jvm = await deployment.launch(name, (connectString) => {
    const configFile = join(deployment.directory, `${name}.properties`);
    const config = {
      ...BROKER_CONFIG,
      'broker.id': String(id),
      listeners: `PLAINTEXT://${address}`,
      'log.dirs': join(deployment.directory, name),
      'zookeeper.connect': connectString,
    };
    writeFileSync(configFile, formatProperties(config));
    const properties = { 'org.slf4j.simpleLogger.log.kafka.server.KafkaServer': 'info' };
    return { args: ['kafka.Kafka', configFile], properties };
  });
  return { id, address, jvm };
}

/** Starts a broker, and waits for the watches that its background threads set. */
export async function startBroker(deployment: Deployment, id: number): Promise<KafkaBroker> {
  const broker = await launchBroker(deployment, id);
  const { jvm } = broker;
  const hasWatches = (): boolean =>
    jvm.tap.watches.includes(`data ${CONTROLLER_PATH}`) && jvm.tap.watches.includes('children /config/changes');
  await deployment.until(`broker ${jvm.name} has started`, () => STARTED.test(jvm.log) && hasWatches());
  return broker;
}

/** @returns the name of the broker that owns `/controller`, or null if there is none */
export async function controllerName(deployment: Deployment): Promise<string | null> {
  return (await deployment.readTree(CONTROLLER_PATH))[0]?.owner ?? null;
}
