/** Runs the chapter's Java program from its source file, as a reader does, against Apache and Zoowalk servers. */
import { Buffer } from 'node:buffer';
import { expect, test } from 'vitest';
import { BinaryInputArchive } from '#04-serialization/binary-archive.js';
import { readConnectResponse } from '#06-network-protocol/handshake.js';
import { openSession } from '#tests/clients/raw-session.node.js';
import { deleteNode } from '#tests/clients/requests.js';
import { chapterText } from '#tests/harness/chapter-text.node.js';
import { describeServers, describeWithPeers, useSharedServer } from '#tests/harness/describe-servers.js';
import { projectPath } from '#tests/harness/project-files.node.js';
import { jvmOptions } from '#tests/peers/java.node.js';
import { javaBinary, peers } from '#tests/peers/peers.node.js';
import { type InteractiveProcess, spawnInteractive } from '#tests/processes/interactive-process.node.js';
import { type Tap, TcpProxy } from '#tests/processes/tcp-proxy.node.js';

const TEXT = chapterText('09-session-creation');
const SOURCE = 'chapters/09-session-creation/examples/Worker.java';

const startWorker = (port: number): InteractiveProcess =>
  spawnInteractive(javaBinary, [...jvmOptions(), projectPath(SOURCE), `127.0.0.1:${port}`]);

test("the chapter's command runs the program", () => {
  expect(TEXT.fenceAfter('file=examples/Worker.java', 'bash').at(-1)).toContain(` ${SOURCE} `);
});

describeWithPeers([peers.apacheServer, peers.jdk], 'Worker.java', () => {
  describeServers('on', (server) => {
    const running = useSharedServer(server);

    test('keeps its znode and its watch across a reconnect, and prints what the chapter shows', async () => {
      using other = await openSession(running.port, { timeoutMs: 40_000 });
      await using proxy = await TcpProxy.open(running.port);
      await using worker = startWorker(proxy.port);
      let output = await worker.waitFor(/holding .*\n/);
      proxy.closeConnections();
      output += await worker.waitFor(/SyncConnected\n/);
      await deleteNode(other, '/leader');
      output += await worker.waitFor(/NodeDeleted .*\n/);
      expect(output.trimEnd().split('\n')).toEqual(TEXT.fenceAfter('file=examples/Worker.java'));
      await expect(worker.waitFor(/Exception/)).rejects.toThrow('exited');
    });

    test('exits when its session has ended', async () => {
      const received: Buffer[] = [];
      const tap: Tap = { onData: (direction, bytes) => direction === 'fromTarget' && received.push(bytes) };
      await using proxy = await TcpProxy.open(running.port, { createTap: () => tap });
      await using worker = startWorker(proxy.port);
      await worker.waitFor(/holding .*\n/);
      proxy.acceptAndDrop();
      // The first frame follows a length of 4 bytes.
      const { sessionId, passwd } = readConnectResponse(
        new BinaryInputArchive(Buffer.concat(received).subarray(4, 41)),
      );
      // Closing the session from another connection spares the wait for its timeout.
      using sameSession = await openSession(running.port, { sessionId, password: passwd ?? expect.unreachable() });
      await sameSession.close();
      proxy.heal();
      await worker.waitFor(/Expired\n/);
      await expect(worker.waitFor(/Exception/)).rejects.toThrow('exited');
    });
  });
});
