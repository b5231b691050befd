import type { ReactNode } from 'react';
import type { RunView } from '../requests';
import styles from '../styles.module.css';

type Entry = RunView<'server'>['entries'][number];

interface Props {
  readonly entry: Entry | undefined;
  readonly atMs: number;
  readonly onDrop: () => void;
}

/** Shows a packet's decoded fields. */
export default function PacketDetails({ entry, atMs, onDrop }: Props): ReactNode {
  const isInFlight = entry?.kind === 'packet' && (entry.arrivedMs === null || entry.arrivedMs > atMs);
  return (
    <details className={styles.section}>
      <summary>Inspect or drop this packet</summary>
      {entry?.kind === 'packet' ? (
        <p className={styles.what} translate="no">
          <b>
            {entry.from} → {entry.to}
          </b>{' '}
          {entry.text}
          {isInFlight && <span className={styles.small}> in flight</span>}
        </p>
      ) : (
        <p className={styles.nothing}>This step sends no packet. Step forward, or click an arrow.</p>
      )}
      {entry?.kind === 'packet' && (
        <dl className={styles.fields}>
          {fieldsOf(entry.packet.details.header).map(([name, value]) => (
            <Field key={`h ${name}`} name={name} value={value} />
          ))}
          {fieldsOf(entry.packet.details.record).map(([name, value]) => (
            <Field key={`r ${name}`} name={name} value={value} />
          ))}
          <Field name="on the wire" value={`${entry.packet.sizeBytes} bytes`} />
        </dl>
      )}
      {entry?.kind === 'packet' && (
        <button type="button" className={styles.button} onClick={onDrop}>
          Drop this message
        </button>
      )}
    </details>
  );
}

function Field({ name, value }: { readonly name: string; readonly value: string }): ReactNode {
  return (
    <div>
      <dt>{name}</dt>
      <dd>{value}</dd>
    </div>
  );
}

function fieldsOf(record: object | null): [string, string][] {
  return Object.entries(record ?? {}).map(([name, value]) => [name, formatValue(value)]);
}

function formatValue(value: unknown): string {
  if (value === null) return 'null';
  if (typeof value === 'bigint') return `0x${BigInt.asUintN(64, value).toString(16)}`;
  if (typeof value === 'string') return JSON.stringify(value);
  if (value instanceof Uint8Array) return formatBytes(value);
  if (Array.isArray(value)) return `[${value.map(formatValue).join(', ')}]`;
  if (typeof value === 'object') {
    return `{ ${Object.entries(value)
      .map(([name, inner]) => `${name}: ${formatValue(inner)}`)
      .join(', ')} }`;
  }
  return String(value);
}

function formatBytes(bytes: Uint8Array): string {
  const text = new TextDecoder().decode(bytes);
  const isText = /^[\x20-\x7e]*$/.test(text);
  if (isText) return JSON.stringify(text);
  return Array.from(bytes.subarray(0, 24), (byte) => byte.toString(16).padStart(2, '0')).join(' ');
}
