/** Answers a connection that starts with a four-letter word in place of a frame length. */
import type { Buffer } from 'node:buffer';
import type { Connection, World } from '#00-introduction/world.js';
import type { MemoryBudget, MemoryHolder } from '#07-standalone-startup/back-pressure/memory-budget.js';
import type { RequestParser } from '#07-standalone-startup/back-pressure/request-parser.js';
import type { TimeShare } from '#07-standalone-startup/back-pressure/time-share.js';
import type { CnxnOutput } from '#07-standalone-startup/connection/cnxn-output.js';
import type { CnxnStats } from '#07-standalone-startup/connection/cnxn-stats.js';
import type { FourLetterResponse } from '#07-standalone-startup/connection/four-letter-words.js';
import { inPieces } from '#runtime/text-pieces.js';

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
  cnxn: MemoryHolder & { readonly output: CnxnOutput; readonly parser: RequestParser; readonly stats: CnxnStats },
  connection: Connection,
): boolean {
  const { frame, bufferedBytes } = cnxn.parser;
  cnxn.stats.countReceived(WORD_BYTES);
  const word = frame.buffer.toString('latin1', 0, WORD_BYTES);
  // A failing monitoring command must not bring down the server.
  const fail = (error: unknown): void => {
    server.world.log.warn(`four-letter word ${word} failed`, error);
    cnxn.close();
  };
  const guarded = (run: () => boolean): boolean => {
    try {
      return !cnxn.isClosed && run();
    } catch (error) {
      fail(error);
      return false;
    }
  };
  const send = (parts: Iterable<string>): void => {
    const pieces = inPieces(parts, memory.heapBytes);
    const sendPiece = (): boolean => {
      const { done, value } = pieces.next();
      const isSent = connection.write(value);
      cnxn.output.sendMore = done ? null : () => guarded(sendPiece);
      if (done) connection.end();
      memory.update(cnxn);
      return isSent && !done;
    };
    cnxn.stats.countSent();
    if (sendPiece()) timeShare.run(() => guarded(sendPiece));
  };
  const answer = (argument?: Buffer): boolean => {
    const response = server.executeFourLetterWord(word, argument);
    if (response instanceof Promise) {
      // `echo conf | nc` half-closes the connection before the response is ready.
      connection.allowHalfOpen?.();
      response.then((text) => send([text])).catch(fail);
    } else if (response !== null) send(typeof response === 'string' ? [response] : response);
    return response !== null;
  };
  if (SLOW_WORDS.includes(word)) {
    connection.allowHalfOpen?.();
    timeShare.run(() => {
      if (!guarded(answer)) cnxn.close();
    });
    return true;
  }
  // If the parser has joined several chunks, only the start of its buffer is filled.
  return guarded(() => answer(frame.buffer.subarray(WORD_BYTES, bufferedBytes || frame.buffer.length)));
}
