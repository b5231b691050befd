/** Runs Java programs that use Apache Curator against any server. */
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { createTempDirectory, removeTempDirectory } from '#runtime/node/temp-directory.node.js';
import { jvmOptions, runJava } from '#tests/peers/java.node.js';
import { assertInstalled, javaBinary, peers } from '#tests/peers/peers.node.js';
import { type RunResult, runProgram } from '#tests/processes/child-process.node.js';
import { type InteractiveProcess, spawnInteractive } from '#tests/processes/interactive-process.node.js';

/** Compiled programs. Disposal deletes their class files. */
export interface CuratorPrograms extends Disposable {
  run(mainClass: string, ...args: readonly string[]): Promise<RunResult>;
}

/**
 * Starts a program with the given body. It has `client`, a started CuratorFramework, and `in`, a reader on stdin, and
 * replies with `System.out.println`. The recipe packages are imported.
 * @param servers a local port or a connect string
 * @throws {Error} if Curator is not installed
 */
export function spawnCurator(servers: number | string, body: string): InteractiveProcess {
  assertInstalled(peers.curator);
  const directory = createTempDirectory();
  const file = join(directory, 'Program.java');
  writeFileSync(file, javaSource(typeof servers === 'number' ? `127.0.0.1:${servers}` : servers, body));
  const child = spawnInteractive(javaBinary, [...jvmOptions(), file]);
  return {
    ...child,
    [Symbol.asyncDispose]: async () => {
      await child[Symbol.asyncDispose]();
      removeTempDirectory(directory);
    },
  };
}

/**
 * Compiles complete programs once, so that they can run many times.
 * @throws {Error} (as a rejection) if Curator is not installed or a file does not compile
 */
export async function compileCuratorPrograms(sourceFiles: readonly string[]): Promise<CuratorPrograms> {
  assertInstalled(peers.curator);
  const directory = createTempDirectory();
  // Unlike the javac command, the compiler's main class can use the class archive.
  const compiler = ['com.sun.tools.javac.Main', '-d', directory];
  const { exitCode, stderr } = await runJava([...compiler, ...sourceFiles]);
  if (exitCode !== 0) {
    removeTempDirectory(directory);
    throw new Error(`javac failed:\n${stderr}`);
  }
  return {
    run: (mainClass, ...args) => runProgram(javaBinary, [...jvmOptions([directory]), mainClass, ...args]),
    [Symbol.dispose]: () => removeTempDirectory(directory),
  };
}

const javaSource = (servers: string, body: string): string => `
import java.io.*;
import java.util.concurrent.*;
import org.apache.curator.framework.*;
import org.apache.curator.framework.recipes.atomic.*;
import org.apache.curator.framework.recipes.barriers.*;
import org.apache.curator.framework.recipes.cache.*;
import org.apache.curator.framework.recipes.leader.*;
import org.apache.curator.framework.recipes.locks.*;
import org.apache.curator.framework.recipes.nodes.*;
import org.apache.curator.framework.recipes.queue.*;
import org.apache.curator.framework.recipes.shared.*;
import org.apache.curator.retry.*;
import org.apache.zookeeper.*;

public class Program {
  public static void main(String[] args) throws Exception {
    var client = CuratorFrameworkFactory.newClient("${servers}", new ExponentialBackoffRetry(100, 10));
    client.start();
    var in = new BufferedReader(new InputStreamReader(System.in));
    ${body}
    client.close();
  }
}
`;
