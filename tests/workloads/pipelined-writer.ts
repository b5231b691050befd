/**
 * A client that pipelines writes and checks the server's state after the connection breaks. The server must have
 * applied a prefix of the writes, each atomically, that includes every acknowledged one.
 */
import { Buffer } from 'node:buffer';
import type { ReplyHeader } from '#05-jute/records/proto.js';
import { OpCode } from '#06-network-protocol/opcodes.js';
import { ConnectionClosedError } from '#tests/clients/raw-connection.node.js';
import { openSession, type RawSession } from '#tests/clients/raw-session.node.js';
import { createRequest, deleteRequest, setDataRequest } from '#tests/clients/requests.js';

/** The expected state of a node. */
export interface WrittenNode {
  readonly data: string;
  readonly version: number;
  /** The zxid of the last change, if a reply reported it. */
  readonly mzxid: bigint | null;
}

interface Step {
  readonly op: 'create' | 'setData' | 'delete';
  readonly path: string;
  readonly data: string;
}

/** A write with several steps is a multi. */
interface Write {
  readonly steps: readonly Step[];
  /** Null until it is acknowledged. */
  zxid: bigint | null;
}

/** How many are sent before the first has to be acknowledged. */
const MAX_OUTSTANDING = 16;
/** The pattern of writes repeats with this period, on different nodes. */
const CYCLE_LENGTH = 8;

export class PipelinedWriter {
  private readonly root: string;
  private readonly dataBytes: number;
  private readonly nodes = new Map<string, WrittenNode>();
  /** Writes sent on this connection that have not been reconciled yet. */
  private writes: Write[] = [];
  private acknowledged = 0;
  private count = 0;
  /** Nodes that exist once the outstanding writes complete, and that are never deleted. */
  private survivingPaths: string[] = [];

  /**
   * @param root an existing node that no other client writes under
   * @param dataBytes the size of each write's data
   */
  constructor(root: string, dataBytes: number) {
    this.root = root;
    this.dataBytes = dataBytes;
  }

  /**
   * Writes until the connection closes.
   * @param onAcknowledged called after each acknowledged write
   * @returns the number of acknowledged writes
   * @throws {Error} (as a rejection) if a write fails
   */
  async writeUntilClosed(port: number, onAcknowledged: () => void): Promise<number> {
    using session = await openSession(port, { timeoutMs: 40_000 });
    this.acknowledged = 0;
    try {
      for (;;) {
        while (this.writes.length - this.acknowledged < MAX_OUTSTANDING) this.sendNext(session);
        const { header } = await session.reply();
        this.onReply(header);
        onAcknowledged();
      }
    } catch (error) {
      if (!(error instanceof ConnectionClosedError)) throw error;
    }
    return this.acknowledged;
  }

  /**
   * Determines how many of the last connection's writes were applied, and updates the expected state to match.
   * @param tree the server's current nodes, by path
   * @returns the number of writes that were applied but not acknowledged
   * @throws {Error} if no valid prefix of the writes produces this tree; the message names a node
   */
  reconcile(tree: ReadonlyMap<string, WrittenNode>): number {
    const actual = new Map([...tree].filter(([path]) => path.startsWith(`${this.root}/`)));
    for (const write of this.writes.slice(0, this.acknowledged)) this.apply(write);
    const firstDifference = findDifference(this.nodes, actual);
    let difference = firstDifference;
    let extra = 0;
    for (const write of this.writes.slice(this.acknowledged)) {
      if (difference === null) break;
      this.apply(write);
      extra++;
      difference = findDifference(this.nodes, actual);
    }
    if (difference !== null) {
      throw new Error(
        `under ${this.root}, with ${this.acknowledged} of ${this.writes.length} writes acknowledged: ${firstDifference}`,
      );
    }
    this.writes = [];
    this.survivingPaths = this.survivingPaths.filter((path) => this.nodes.has(path));
    this.count = CYCLE_LENGTH * Math.ceil(this.count / CYCLE_LENGTH);
    return extra;
  }

  private sendNext(session: RawSession): void {
    const steps = this.nextSteps();
    const [step] = steps;
    this.writes.push({ steps, zxid: null });
    if (steps.length > 1) session.send('multi', steps.map(toMultiStep));
    else if (step?.op === 'create') session.send('create', createRequest(step.path, { data: step.data }));
    else if (step?.op === 'setData') session.send('setData', setDataRequest(step.path, step.data));
    else if (step) session.send('delete', deleteRequest(step.path));
  }

  /** Returns the next write: a create, an update of a new or old node, or occasionally a multi or a delete. */
  private nextSteps(): Step[] {
    const n = this.count++;
    const data = `${n} of ${this.root} `.padEnd(this.dataBytes, '.');
    const path = `${this.root}/${n}`;
    const olderPath = this.survivingPaths[(n * 7919) % this.survivingPaths.length] ?? '';
    switch (n % CYCLE_LENGTH) {
      case 0:
      case 4:
        this.survivingPaths.push(path);
        return [{ op: 'create', path, data }];
      case 1:
      case 5:
        return [{ op: 'setData', path: this.survivingPaths.at(-1) ?? '', data }];
      case 3:
        return [
          { op: 'create', path, data },
          { op: 'setData', path: olderPath, data },
          { op: 'create', path: `${path}-twin`, data },
        ];
      case 7:
        return [{ op: 'delete', path: `${this.root}/${n - 4}`, data: '' }];
      default:
        return [{ op: 'setData', path: olderPath, data }];
    }
  }

  private onReply({ err, zxid }: ReplyHeader): void {
    const write = this.writes[this.acknowledged] as Write;
    if (err !== 0) throw new Error(`${JSON.stringify(write.steps)} failed with ${err}`);
    write.zxid = zxid;
    this.acknowledged++;
  }

  private apply({ steps, zxid: mzxid }: Write): void {
    for (const { op, path, data } of steps) {
      if (op === 'delete') this.nodes.delete(path);
      else
        this.nodes.set(path, { data, version: op === 'create' ? 0 : (this.nodes.get(path)?.version ?? 0) + 1, mzxid });
    }
  }
}

function toMultiStep({ op, path, data }: Step) {
  if (op === 'create') return { type: OpCode.create, record: createRequest(path, { data: Buffer.from(data) }) };
  if (op === 'setData') return { type: OpCode.setData, record: setDataRequest(path, data) };
  return { type: OpCode.delete, record: deleteRequest(path) };
}

/** @returns a description of the first difference, or null */
function findDifference(
  expected: ReadonlyMap<string, WrittenNode>,
  actual: ReadonlyMap<string, WrittenNode>,
): string | null {
  for (const [path, node] of expected) {
    const actualNode = actual.get(path);
    if (!actualNode) return `${path} is missing`;
    if (actualNode.version !== node.version) return `${path} has version ${actualNode.version}, not ${node.version}`;
    if (actualNode.data !== node.data) return `${path} has unexpected data: ${actualNode.data.slice(0, 40)}`;
    if (node.mzxid !== null && actualNode.mzxid !== node.mzxid)
      return `${path} has mzxid ${actualNode.mzxid}, not ${node.mzxid}`;
  }
  for (const path of actual.keys()) if (!expected.has(path)) return `${path} should not exist`;
  return null;
}
