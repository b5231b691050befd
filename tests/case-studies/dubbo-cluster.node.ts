/**
 * Real Dubbo providers and consumers in a deployment.
 *
 * Dubbo rejects 127.0.0.1 as its own address, and would listen on all interfaces instead. It accepts a host name, so each
 * process gets one that the deployment resolves to loopback.
 */
import { freePort } from '#runtime/node/free-port.node.js';
import type { Deployment } from '#tests/case-studies/deployment.node.js';
import type { JavaProcess } from '#tests/case-studies/java-process.node.js';

const PROPERTIES = {
  // Without this, Dubbo probes the machine's interfaces. With it, every log line comes with a warning that there are none.
  'dubbo.network.interface.ignored': '.*',
  'org.slf4j.simpleLogger.log.org.apache.dubbo.common.utils.NetUtils': 'error',
};

/**
 * Curator's ensemble tracker would learn the servers' own addresses, and bypass the wiretap after a reconnect. The default
 * wait for a connection, 10 s, is too short for a busy machine.
 */
const REGISTRY_OPTIONS = 'zookeeper.ensemble.tracker=false&blockUntilConnectedWait=60';

export async function startProvider(deployment: Deployment, name: string): Promise<JavaProcess> {
  return startProcess(deployment, name, [name, String(await freePort())]);
}

export function startConsumer(deployment: Deployment, name: string): Promise<JavaProcess> {
  return startProcess(deployment, name, []);
}

async function startProcess(deployment: Deployment, name: string, args: readonly string[]): Promise<JavaProcess> {
  const jvm = await deployment.launch(name, (connectString) => ({
    args: ['DubboProcess', `zookeeper://${connectString}?${REGISTRY_OPTIONS}`, ...args],
    properties: PROPERTIES,
    env: { DUBBO_IP_TO_BIND: name, DUBBO_IP_TO_REGISTRY: name },
  }));
  await deployment.until(`${name} has started`, () => jvm.replies.includes('ready'));
  return jvm;
}
