import { hex, type Zxid } from '@chapters/06-network-protocol/ids.js';
import type { Lane } from '@simulator/player/views/lanes.js';
import type { LogCell, LogsView } from '@simulator/player/views/log-view.js';
import clsx from 'clsx';
import { type ReactNode, useEffect, useRef } from 'react';
import panelStyles from '../styles.module.css';
import styles from './state-table.module.css';

interface Props {
  readonly servers: readonly Lane[];
  readonly logs: LogsView;
  /** Describes each transaction. */
  readonly transactions: ReadonlyMap<Zxid, string>;
}

/** Every state has its own symbol, so that color means only the epoch. */
const MARKS = {
  pending: { symbol: '○', text: 'not fsynced' },
  durable: { symbol: '●', text: 'durable' },
  committed: { symbol: '✓', text: 'committed' },
  committedPending: { symbol: '○✓', text: 'committed, not fsynced here' },
  snapshot: { symbol: 'S', text: 'in a snapshot' },
  discarded: { symbol: '✕', text: 'discarded' },
  lost: { symbol: '✕', text: 'committed, but missing here' },
} as const;

type Mark = keyof typeof MARKS;

const ALWAYS_IN_LEGEND: readonly Mark[] = ['pending', 'durable', 'committed'];
const EPOCH_COLORS = 4;

/** The servers' logs side by side, with one row for each transaction, colored by epoch. */
export default function Logs({ servers, logs, transactions }: Props): ReactNode {
  const table = useRef<HTMLDivElement>(null);
  const rowCount = logs.rows.length;
  useEffect(() => {
    if (rowCount > 0) table.current?.parentElement?.scrollTo({ top: table.current.scrollHeight });
  }, [rowCount]);
  const usedMarks = logs.rows.flatMap(({ cells }) => cells.flatMap((cell) => (cell ? [markOf(cell)] : [])));
  return (
    <div className={styles.logs} ref={table} data-logs>
      <table>
        <thead>
          <tr>
            <th scope="col">Transaction</th>
            {servers.map(({ name, state }) => (
              <th key={name} scope="col" className={clsx(state && styles[state])}>
                {name.replace(/^server /, '')}
              </th>
            ))}
          </tr>
          {(['acceptedEpoch', 'currentEpoch'] as const).map((file) => (
            <tr key={file} className={styles.epochs}>
              <th scope="row">{file}</th>
              {servers.map(({ name }, index) => (
                <td key={name} className={epochStyle(logs.servers[index]?.[file] ?? 0)}>
                  {logs.servers[index]?.[file]}
                </td>
              ))}
            </tr>
          ))}
        </thead>
        <tbody>
          {logs.rows.map(({ zxid, cells }) => (
            <tr key={zxid} className={epochStyle(Number(zxid >> 32n))} data-zxid={hex(zxid)}>
              <th scope="row" title={transactions.get(zxid)} translate="no">
                <b>0x{hex(zxid)}</b> {transactions.get(zxid)}
              </th>
              {servers.map(({ name }, index) => {
                const cell = cells[index];
                return (
                  <td key={name} data-mark={cell ? markOf(cell) : 'none'}>
                    {cell && <Cell mark={markOf(cell)} />}
                  </td>
                );
              })}
            </tr>
          ))}
        </tbody>
      </table>
      <p className={styles.legend} aria-hidden="true">
        {[...new Set([...ALWAYS_IN_LEGEND, ...usedMarks])].map((mark) => (
          <span key={mark}>
            <Cell mark={mark} /> {MARKS[mark].text}
          </span>
        ))}
      </p>
    </div>
  );
}

function Cell({ mark }: { readonly mark: Mark }): ReactNode {
  const { symbol, text } = MARKS[mark];
  return (
    <span className={clsx(styles.cell, styles[mark])} title={text}>
      <span aria-hidden="true">{symbol}</span>
      <span className={panelStyles.hidden}>{text}</span>
    </span>
  );
}

function markOf({ storage, isCommitted }: LogCell): Mark {
  if (!isCommitted || storage === 'snapshot') return storage;
  return storage === 'durable' ? 'committed' : storage === 'pending' ? 'committedPending' : 'lost';
}

const epochStyle = (epoch: number): string | undefined => styles[`epoch${epoch % EPOCH_COLORS}`];
