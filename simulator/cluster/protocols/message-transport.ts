/**
 * Sends messages between named machines as lines of JSON. Each machine opens its own outgoing connection to each peer.
 * Messages can be lost when a connection closes, and the next send opens a new one.
 */
import { Buffer } from 'node:buffer';
import type { Connection, ConnectionHandler, Network } from '#00-introduction/world.js';

const TRANSPORT_PORT = 2888;

interface Envelope<Message> {
  readonly from: string;
  readonly message: Message;
}

export class MessageTransport<Message> {
  private readonly network: Network;
  private readonly name: string;
  private readonly outgoing = new Map<string, Connection>();

  private constructor(network: Network, name: string) {
    this.network = network;
    this.name = name;
  }

  /** @param receive called for each incoming message */
  static async open<Message>(
    network: Network,
    name: string,
    receive: (from: string, message: Message) => void,
  ): Promise<MessageTransport<Message>> {
    await network.listen({ host: '', port: TRANSPORT_PORT }, (connection) => {
      connection.setHandler(
        new LineReader((line) => {
          const { from, message } = JSON.parse(line) as Envelope<Message>;
          receive(from, message);
        }),
      );
    });
    return new MessageTransport(network, name);
  }

  /** Connects in advance, so that the first message has the same latency as later ones. */
  connect(names: readonly string[]): void {
    for (const name of names) this.connectionTo(name);
  }

  send(to: string, message: Message): void {
    const envelope: Envelope<Message> = { from: this.name, message };
    this.connectionTo(to).write(Buffer.from(`${JSON.stringify(envelope)}\n`));
  }

  private connectionTo(to: string): Connection {
    let connection = this.outgoing.get(to);
    if (connection === undefined) {
      const closed = (): void => void this.outgoing.delete(to);
      connection = this.network.connect({ host: to, port: TRANSPORT_PORT }, { data: () => {}, closed });
      this.outgoing.set(to, connection);
    }
    return connection;
  }
}

/** Splits the incoming byte stream into lines. */
class LineReader implements ConnectionHandler {
  private readonly onLine: (line: string) => void;
  private partialLine = '';

  constructor(onLine: (line: string) => void) {
    this.onLine = onLine;
  }

  data(chunk: Buffer): void {
    const lines = (this.partialLine + chunk.toString('latin1')).split('\n');
    this.partialLine = lines.pop() ?? '';
    for (const line of lines) this.onLine(line);
  }

  closed(): void {}
}
