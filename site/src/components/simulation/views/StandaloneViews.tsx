/** The views that only a standalone server has: its files, and the bytes that it receives. */
import clsx from 'clsx';
import type { ReactNode } from 'react';
import type { RunView } from '../requests';
import styles from '../styles.module.css';

interface Props {
  readonly run: RunView<'server'>;
  readonly cursor: number;
}

/** Shows the logs and snapshots on disk. */
export function Files({ run, cursor }: Props): ReactNode {
  const files = run.frames[cursor]?.files ?? [];
  const previous = new Set(run.frames[cursor - 1]?.files.flatMap(({ lines }) => lines));
  return (
    <>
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
    </>
  );
}

/** Shows the most recently received chunks of bytes. */
export function Chunks({ run, cursor }: Props): ReactNode {
  const count = run.frames[cursor]?.chunkCount ?? 0;
  const visible = run.chunks.slice(0, count).slice(-12);
  return (
    <>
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
    </>
  );
}

const MAX_HEX_BYTES = 32;

function formatHex(bytes: Uint8Array): string {
  const visible = Array.from(bytes.subarray(0, MAX_HEX_BYTES), (byte) => byte.toString(16).padStart(2, '0')).join(' ');
  return bytes.length > MAX_HEX_BYTES ? `${visible} …` : visible;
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
