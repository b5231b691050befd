/** A Curator process and a kazoo process that run recipes on command, so that many tests can share them. */
import { afterAll, beforeAll } from 'vitest';
import { spawnCurator } from '#tests/peers/curator.node.js';
import { spawnKazoo } from '#tests/peers/kazoo.node.js';
import type { InteractiveProcess } from '#tests/processes/interactive-process.node.js';

/** Runs one command. @returns its result as text */
export type RecipePeer = (command: string) => Promise<string>;

/** A command is `KIND PATH METHOD`. Where Curator allows it, each path keeps one recipe object. */
export const useCurator = (server: { readonly port: number }): RecipePeer =>
  usePeer(() => spawnCurator(server.port, CURATOR_LOOP));

/** A command is a Python expression. */
export const useKazoo = (server: { readonly port: number }): RecipePeer =>
  usePeer(() => spawnKazoo(server.port, PYTHON_LOOP));

/** Evaluates each line of input, and prints its value. */
export const PYTHON_LOOP = `
for line in sys.stdin:
    say('result:', eval(line))
`;

export async function sendCommand(peer: InteractiveProcess, command: string): Promise<string> {
  peer.sendLine(command);
  return /result: (.*)\n/.exec(await peer.waitFor(/result: .*\n/))?.[1] ?? '';
}

function usePeer(spawn: () => InteractiveProcess): RecipePeer {
  let peer: InteractiveProcess;
  beforeAll(() => {
    peer = spawn();
  });
  afterAll(() => peer[Symbol.asyncDispose]());
  return (command) => sendCommand(peer, command);
}

const CURATOR_LOOP = `
    var recipes = new java.util.HashMap<String, Object>();
    var held = new java.util.HashMap<String, AutoCloseable>();
    var serializer = new QueueSerializer<String>() {
      public byte[] serialize(String item) { return item.getBytes(); }
      public String deserialize(byte[] bytes) { return new String(bytes); }
    };
    var consumed = new LinkedBlockingQueue<String>();
    var consumer = new QueueConsumer<String>() {
      public void consumeMessage(String item) { consumed.add(item); }
      public void stateChanged(CuratorFramework c, org.apache.curator.framework.state.ConnectionState state) {}
    };
    for (String line; (line = in.readLine()) != null; ) {
      String kind = line.split(" ")[0], path = line.split(" ")[1], method = line.split(" ")[2];
      var recipe = recipes.computeIfAbsent(kind + path, key -> switch (kind) {
        case "mutex" -> new InterProcessMutex(client, path);
        case "reader" -> new InterProcessReadWriteLock(client, path).readLock();
        case "writer" -> new InterProcessReadWriteLock(client, path).writeLock();
        case "semaphore" -> new InterProcessSemaphoreMutex(client, path);
        case "barrier" -> new DistributedBarrier(client, path);
        case "doubleBarrier" -> new DistributedDoubleBarrier(client, path, 3);
        case "counter" -> new DistributedAtomicInteger(client, path, new RetryForever(1));
        case "sequence" -> new CachedAtomicLong(new DistributedAtomicLong(client, path, new RetryForever(1)), 1);
        default -> null;
      });
      // A watch that is left from this round could wake the same object in the next one.
      if (method.equals("leave")) recipes.remove(kind + path);
      Object result = null;
      if (recipe != null) result = recipe.getClass().getMethod(method).invoke(recipe);
      else if (method.equals("release")) held.remove(path).close();
      else if (kind.equals("latch")) {
        var latch = new LeaderLatch(client, path);
        held.put(path, latch);
        latch.start();
        latch.await();
      } else if (kind.equals("selector")) {
        CountDownLatch elected = new CountDownLatch(1), resigned = new CountDownLatch(1);
        held.put(path, resigned::countDown);
        new LeaderSelector(client, path, new LeaderSelectorListenerAdapter() {
          public void takeLeadership(CuratorFramework c) throws Exception { elected.countDown(); resigned.await(); }
        }).start();
        elected.await();
      } else if (kind.equals("PersistentNode")) {
        var node = new PersistentNode(client, CreateMode.EPHEMERAL, false, path, "java".getBytes());
        held.put(path, node);
        node.start();
        node.waitForInitialCreate(1, TimeUnit.HOURS);
      } else if (method.equals("read")) {
        var cache = held.get(path);
        if (cache == null) {
          String parent = path.substring(0, path.lastIndexOf('/'));
          cache = switch (kind) {
            case "TreeCache" -> new TreeCache(client, parent);
            case "PathChildrenCache" -> new PathChildrenCache(client, parent, true);
            default -> new NodeCache(client, path);
          };
          held.put(path, cache);
          cache.getClass().getMethod("start").invoke(cache);
        }
        var node = cache instanceof NodeCache single ? single.getCurrentData()
            : (ChildData) cache.getClass().getMethod("getCurrentData", String.class).invoke(cache, path);
        result = node == null ? null : new String(node.getData());
      } else if (method.equals("start")) {
        var queue = QueueBuilder.builder(client, consumer, serializer, path + "/entries").lockPath(path + "/taken").buildQueue();
        held.put(path, queue);
        queue.start();
      } else result = consumed.take();
      System.out.println("result: " + (result instanceof AtomicValue<?> value ? value.postValue() : result));
    }
`;
