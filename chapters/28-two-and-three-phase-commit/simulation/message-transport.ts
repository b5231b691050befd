/**
 * Letters between machines that know each other by name, as lines of JSON. Each machine has a connection of its own to each other one
 * for what it says. A letter may be lost with that connection; the next one opens another.
 */
import { Buffer } from 'node:buffer';
import type { Connection, ConnectionHandler, Network } from '#00-introduction/world.js';

const POST_PORT = 2888;

interface Envelope<Letter> {
  readonly from: string;
  readonly letter: Letter;
}

export class Post<Letter> {
  private readonly network: Network;
  private readonly name: string;
  private readonly outgoing = new Map<string, Connection>();

  private constructor(network: Network, name: string) {
    this.network = network;
    this.name = name;
  }

  /** @param receive is called when a letter has arrived */
  static async open<Letter>(
    network: Network,
    name: string,
    receive: (from: string, letter: Letter) => void,
  ): Promise<Post<Letter>> {
    await network.listen({ host: '', port: POST_PORT }, (connection) => {
      connection.setHandler(
        new LineReader((line) => {
          const { from, letter } = JSON.parse(line) as Envelope<Letter>;
          receive(from, letter);
        }),
      );
    });
    return new Post(network, name);
  }

  /** Makes the connections, so that the first letter does not take longer than others. */
  connect(names: readonly string[]): void {
    for (const name of names) this.connectionTo(name);
  }

  send(to: string, letter: Letter): void {
    const envelope: Envelope<Letter> = { from: this.name, letter };
    this.connectionTo(to).write(Buffer.from(`${JSON.stringify(envelope)}\n`));
  }

  private connectionTo(to: string): Connection {
    let connection = this.outgoing.get(to);
    if (connection === undefined) {
      const closed = (): void => void this.outgoing.delete(to);
      connection = this.network.connect({ host: to, port: POST_PORT }, { data: () => {}, closed });
      this.outgoing.set(to, connection);
    }
    return connection;
  }
}

/** Cuts what arrives into lines. */
class LineReader implements ConnectionHandler {
  private readonly take: (line: string) => void;
  private rest = '';

  constructor(take: (line: string) => void) {
    this.take = take;
  }

  data(chunk: Buffer): void {
    const lines = (this.rest + chunk.toString('latin1')).split('\n');
    this.rest = lines.pop() ?? '';
    for (const line of lines) this.take(line);
  }

  closed(): void {}
}
