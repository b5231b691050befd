/**
 * A replacement for `dns.lookup` that a test preloads into real processes and controls through files. No query leaves the
 * process. A hanging lookup opens a FIFO, so it occupies a thread of libuv's pool as a hanging `getaddrinfo` does.
 */
import { execFileSync } from 'node:child_process';
import { renameSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { createTempDirectory, removeTempDirectory } from '#runtime/node/temp-directory.node.js';

const PRELOAD = `
const dns = require('node:dns');
const fs = require('node:fs');
const { lookup } = dns;
dns.lookup = (host, options, done) => {
  if (!host.endsWith('.test')) return lookup(host, options, done);
  const answer = JSON.parse(fs.readFileSync(__dirname + '/names.json', 'utf8'))[host];
  if (answer === 'hang') return fs.open(__dirname + '/fifo', 'r', () => {});
  if (answer === 'crash') return process.kill(process.pid, 'SIGKILL');
  if (answer === undefined) return setImmediate(done, Object.assign(new Error('no such name'), { code: 'ENOTFOUND' }));
  setImmediate(done, null, ...(options.all ? [[{ address: answer, family: 4 }]] : [answer, 4]));
};
`;

export class FakeDns implements Disposable {
  private readonly directory = createTempDirectory();
  /** The Node flag that preloads the fake. */
  readonly flag = `--require=${join(this.directory, 'preload.cjs')}`;

  constructor(names: Readonly<Record<string, string>>) {
    writeFileSync(join(this.directory, 'preload.cjs'), PRELOAD);
    execFileSync('mkfifo', [join(this.directory, 'fifo')]);
    this.set(names);
  }

  /** @param names for each name under `.test`, an IPv4 address, `hang` or `crash`. Other names under `.test` do not exist */
  set(names: Readonly<Record<string, string>>): void {
    const path = join(this.directory, 'names.json');
    writeFileSync(`${path}.new`, JSON.stringify(names));
    renameSync(`${path}.new`, path);
  }

  [Symbol.dispose](): void {
    removeTempDirectory(this.directory);
  }
}
