import clsx from 'clsx';
import type { ReactNode } from 'react';
import styles from './styles.module.css';
import type { RunView } from './worker';

interface Props {
  readonly run: RunView<'server'>;
  readonly cursor: number;
  readonly Title: 'h3' | 'h4';
}

type NodeView = RunView<'server'>['frames'][number]['nodes'][number];

/** Shows the in-memory tree, highlighting the current step's changes. */
export function Tree({ run, cursor, Title }: Props): ReactNode {
  const frame = run.frames[cursor];
  const previous = new Map(run.frames[cursor - 1]?.nodes.map((node) => [node.path, fingerprintOf(node)]));
  const owners = ownersOf(run);
  const nodes = frame?.nodes.filter(({ path }) => !path.startsWith('/zookeeper')) ?? [];
  return (
    <section className={styles.state}>
      <Title>Data tree</Title>
      {frame?.isServing === false ? (
        <p className={styles.nothing}>The server is not running. Its in-memory state is lost.</p>
      ) : (
        <ul className={styles.tree}>
          {nodes.map((node) => (
            <li
              key={node.path}
              className={clsx(previous.get(node.path) !== fingerprintOf(node) && previous.size > 0 && styles.changed)}
              style={{ paddingLeft: `${depthOf(node.path) * 1.1}em` }}
            >
              <code>{nameOf(node.path)}</code>
              {node.data !== null && node.data.length > 0 && (
                <span className={styles.data}>{formatData(node.data)}</span>
              )}
              {node.stat.version > 0 && <span className={styles.small}>version {node.stat.version}</span>}
              {node.stat.ephemeralOwner !== 0n && (
                <span className={styles.small}>
                  ephemeral, owned by {owners.get(node.stat.ephemeralOwner) ?? 'a session'}
                </span>
              )}
            </li>
          ))}
        </ul>
      )}
    </section>
  );
}

/** Shows the logs and snapshots on disk. */
export function Files({ run, cursor, Title }: Props): ReactNode {
  const files = run.frames[cursor]?.files ?? [];
  const previous = new Set(run.frames[cursor - 1]?.files.flatMap(({ lines }) => lines));
  return (
    <section className={styles.state}>
      <Title>On disk</Title>
      {files.length === 0 && <p className={styles.nothing}>No files yet.</p>}
      {files.map(({ path, lines }) => (
        <div key={path}>
          <p className={styles.file}>
            <code>{path}</code>
          </p>
          <ol className={styles.log}>
            {lines.map((line) => (
              <li key={line} title={line} className={clsx(!previous.has(line) && previous.size > 0 && styles.changed)}>
                {abbreviateLine(line)}
              </li>
            ))}
          </ol>
        </div>
      ))}
    </section>
  );
}

/** Shows the most recently received chunks of bytes. */
export function Chunks({ run, cursor, Title }: Props): ReactNode {
  const count = run.frames[cursor]?.chunkCount ?? 0;
  const visible = run.chunks.slice(0, count).slice(-12);
  return (
    <section className={clsx(styles.state, styles.wide)}>
      <Title>Received chunks</Title>
      {visible.length === 0 && <p className={styles.nothing}>No data received yet.</p>}
      <ol className={styles.chunks} start={count - visible.length + 1}>
        {visible.map(({ atMs, from, to, bytes, bufferedBytes, packets }, index) => (
          <li
            key={`${atMs} ${from} ${to} ${bytes.length}`}
            className={clsx(index === visible.length - 1 && styles.changed)}
          >
            <p>
              <b>
                {from} → {to}
              </b>{' '}
              <span className={styles.small}>
                {bytes.length} {bytes.length === 1 ? 'byte' : 'bytes'}
                {bufferedBytes > 0 && `, ${bufferedBytes} buffered for an incomplete frame`}
              </span>
            </p>
            <code className={styles.hex}>{formatHex(bytes)}</code>
            {packets.map((packet) => (
              <p key={packet} className={styles.whole}>
                complete: {packet}
              </p>
            ))}
          </li>
        ))}
      </ol>
    </section>
  );
}

const fingerprintOf = ({ data, stat }: NodeView): string => `${stat.mzxid} ${data?.length} ${stat.cversion}`;

const depthOf = (path: string): number => (path === '/' ? 0 : path.split('/').length - 1);

const nameOf = (path: string): string => (path === '/' ? '/' : path.slice(path.lastIndexOf('/') + 1));

function formatData(data: Uint8Array): string {
  const text = new TextDecoder().decode(data);
  return JSON.stringify(text.length > 40 ? `${text.slice(0, 40)}…` : text);
}

const MAX_HEX_BYTES = 32;

function formatHex(bytes: Uint8Array): string {
  const visible = Array.from(bytes.subarray(0, MAX_HEX_BYTES), (byte) => byte.toString(16).padStart(2, '0')).join(' ');
  return bytes.length > MAX_HEX_BYTES ? `${visible} …` : visible;
}

/** Maps session IDs to client names, using the connect responses. */
function ownersOf(run: RunView<'server'>): ReadonlyMap<bigint, string> {
  const owners = new Map<bigint, string>();
  for (const entry of run.entries) {
    if (entry.kind !== 'packet' || entry.packet.kind !== 'connectResponse') continue;
    const record = entry.packet.details.record as { readonly sessionId?: bigint } | null;
    if (record?.sessionId !== undefined) owners.set(record.sessionId, entry.to);
  }
  return owners;
}

/**
 * Shortens a transaction to its zxid and operation, and a snapshot node to its path and data. The full line appears on
 * hover.
 */
function abbreviateLine(line: string): string {
  const [offset = '', zxid, , , , body] = line.split('  ');
  if (line.startsWith('"')) return `${offset} ${zxid}`;
  if (!offset.startsWith('@') || body === undefined) return line;
  return `${zxid} ${body.replace(/, (acl|ephemeral|parentCVersion|data: null)[^}]*/g, '')}`;
}
