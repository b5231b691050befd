/** Answers a connection that starts with a four-letter word in place of a frame length. */
import { Buffer } from 'node:buffer';
import type { Connection, World } from '#00-introduction/world.js';
import type { MemoryBudget, MemoryHolder } from '#07-standalone-startup/back-pressure/memory-budget.js';
import type { RequestParser } from '#07-standalone-startup/back-pressure/request-parser.js';
import type { TimeShare } from '#07-standalone-startup/back-pressure/time-share.js';
import type { CnxnStats } from '#07-standalone-startup/connection/cnxn-stats.js';
import type { FourLetterResponse } from '#07-standalone-startup/connection/four-letter-words.js';

const WORD_BYTES = 4;
/** These list every connection, session or watch, so they wait for their turn. */
const SLOW_WORDS = ['cons', 'dump', 'stat', 'wchc', 'wchp'];

interface CommandServer {
  readonly world: Pick<World, 'log'>;
  executeFourLetterWord(word: string, argument?: Buffer): FourLetterResponse | null;
}

/**
 * Sends the command's output and ends the connection.
 *
 * @returns false if there is no such command or it threw, in which case the caller must close the connection
 * @apache server.NIOServerCnxn#checkFourLetterWord
 */
export function answerFourLetterWord(
  server: CommandServer,
  { memory, timeShare }: { readonly memory: MemoryBudget; readonly timeShare: TimeShare },
  cnxn: MemoryHolder & { readonly parser: RequestParser; readonly stats: CnxnStats },
  connection: Connection,
): boolean {
  const { frame, bufferedBytes } = cnxn.parser;
  cnxn.stats.countReceived(WORD_BYTES);
  const word = frame.buffer.toString('latin1', 0, WORD_BYTES);
  const send = (text: string): void => {
    connection.write(Buffer.from(text, 'utf8'));
    cnxn.stats.countSent();
    connection.end();
    memory.update(cnxn);
  };
  const answer = (argument?: Buffer): boolean => {
    const response = tryExecute(server, word, argument);
    if (typeof response === 'string') send(response);
    else if (response !== null) {
      // `echo conf | nc` half-closes the connection before the response is ready.
      connection.allowHalfOpen?.();
      response.then(send).catch((error) => {
        server.world.log.warn(`four-letter word ${word} failed`, error);
        connection.destroy();
      });
    }
    return response !== null;
  };
  if (SLOW_WORDS.includes(word)) {
    connection.allowHalfOpen?.();
    timeShare.run(() => {
      if (cnxn.isClosed || !answer()) cnxn.close();
    });
    return true;
  }
  // If the parser has joined several chunks, only the start of its buffer is filled.
  return answer(frame.buffer.subarray(WORD_BYTES, bufferedBytes || frame.buffer.length));
}

/** A failing monitoring command must not bring down the server. */
function tryExecute(server: CommandServer, word: string, argument?: Buffer): FourLetterResponse | null {
  try {
    return server.executeFourLetterWord(word, argument);
  } catch (error) {
    server.world.log.warn(`four-letter word ${word} failed`, error);
    return null;
  }
}
