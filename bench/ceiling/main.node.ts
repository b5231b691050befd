/**
 * Runs the ceiling server, which shows how fast a durable server on Node.js can be. Without a data directory, it logs
 * nothing and is the echo server, which shows how fast the load generator can be.
 *
 *     node --import tsx main.node.ts PORT [DATA_DIR]
 */
import { createServer } from 'node:net';
import { join } from 'node:path';
import { CannedServer } from './canned-server.node.js';
import { GroupCommitLog, openLogFile } from './group-commit-log.node.js';

const [port, dataDir] = process.argv.slice(2);
const server = new CannedServer(dataDir === undefined ? null : new GroupCommitLog(openLogFile(join(dataDir, 'log'))));
createServer({ noDelay: true }, (socket) => server.serve(socket)).listen(Number(port), '127.0.0.1');
