/** The faults and operations that the reader can apply to a run at one frame. */
import { type ReactNode, useState } from 'react';
import OperationForm from './OperationForm';
import styles from './styles.module.css';
import type { Action, Run } from './use-run';

interface Props {
  readonly run: Run;
  readonly frame: number;
  /** Whether a standalone server's clients accept operations. An ensemble's always do. */
  readonly freePlay: boolean;
  readonly canCutLinks: boolean;
  readonly onAct: (action: Action) => void;
}

/** A button's text and action, and whether it is disabled. */
type Button = readonly [text: string, action: Action, isDisabled?: boolean];

interface Group {
  /** The machine. Empty for the actions on the whole run. */
  readonly name: string;
  readonly buttons: readonly Button[];
}

const PAUSE_MS = 5000;
const WAITS: readonly Button[] = [
  ['Skip 1 s', { kind: 'wait', durationMs: 1000 }],
  ['Skip 10 s', { kind: 'wait', durationMs: 10_000 }],
];

export default function Faults({ run, frame, freePlay, canCutLinks, onAct }: Props): ReactNode {
  const clients = run.world === 'server' ? run.clients : run.world === 'ensemble' ? Object.keys(run.clients) : [];
  const [client, setClient] = useState(clients[0] ?? '');
  const hasForm = clients.length > 0 && (freePlay || run.world === 'ensemble');
  const healAll: Button = ['Heal all', { kind: 'heal all' }, run.frames[frame]?.blockedLinks.length === 0];
  const groups = [
    ...serverGroups(run, frame),
    { name: '', buttons: run.world === 'server' ? WAITS : [healAll, ...WAITS] },
  ];
  const render = (buttons: readonly Button[]): ReactNode =>
    buttons.map(([text, action, isDisabled], position) => (
      <button
        // biome-ignore lint/suspicious/noArrayIndexKey: a button keeps the focus when it turns into its opposite
        key={position}
        type="button"
        className={styles.button}
        disabled={isDisabled}
        onClick={() => onAct(action)}
      >
        {text}
      </button>
    ));
  return (
    <div className={styles.doings}>
      {hasForm && (
        <OperationForm client={client} clients={clients} output={lastOutput(run)} onClient={setClient} onAct={onAct} />
      )}
      {run.world === 'server' && (
        <fieldset className={styles.group}>
          <legend>
            <select aria-label="Client" value={client} onChange={(event) => setClient(event.target.value)}>
              {clients.map((name) => (
                <option key={name}>{name}</option>
              ))}
            </select>
          </legend>
          {render(clientButtons(client, freePlay))}
        </fieldset>
      )}
      {groups.map(({ name, buttons }) => (
        <fieldset key={name} className={styles.group}>
          <legend className={name === '' ? styles.hidden : undefined}>{name || 'All machines'}</legend>
          {render(buttons)}
        </fieldset>
      ))}
      <p className={styles.hint}>
        {(run.world === 'server' || run.world === 'ensemble') &&
          'Kill: the process ends, its connections close at once, and all that was written to files survives. '}
        Power off: what the machine has not fsynced may be lost. For the silence of a real power loss, partition{' '}
        {run.world === 'server' ? 'the client' : 'it'} first.
        {canCutLinks && ' Click a link in the picture to cut or heal it.'}
      </p>
    </div>
  );
}

function lastOutput({ entries }: Run): string | undefined {
  const steps = entries.map((entry) => ('step' in entry ? entry.step : undefined));
  return steps.findLast((step) => step?.kind === 'output')?.what;
}

function serverGroups(run: Run, frame: number): Group[] {
  if (run.world === 'server') {
    const isDown = run.frames[frame]?.server === null;
    const buttons: Button[] = [
      ['Kill', { kind: 'kill' }, isDown],
      ['Power off', { kind: 'crash' }, isDown],
      ['Restart', { kind: 'restart' }],
    ];
    return [{ name: run.serverLabel, buttons }];
  }
  // In elections and small protocols, the action that links call `kill` is a power loss.
  if (run.world === 'parties') {
    return (run.frames[frame]?.nodes ?? []).map(({ name, isRunning, isPartitioned }) => ({
      name,
      buttons: [
        isRunning ? ['Power off', { kind: 'kill', name }] : ['Restart', { kind: 'start', name }],
        ['Partition', { kind: 'isolate', name }, isPartitioned],
      ],
    }));
  }
  return (run.frames[frame]?.servers ?? []).map(({ id: server, state, isPartitioned }): Group => {
    const isDown = state === 'down';
    const stop = (text: string): Button =>
      isDown ? ['Restart', { kind: 'start', server }] : [text, { kind: 'kill', server }];
    const isolate: Button = isPartitioned
      ? ['Heal', { kind: 'heal', server }]
      : ['Partition', { kind: 'isolate', server }];
    if (run.world === 'election') {
      const elect: Button = ['New election', { kind: 'new election', server }, isDown || state === 'looking'];
      return { name: `zoo${server}`, buttons: [stop('Power off'), isolate, elect] };
    }
    const powerOff: Button = ['Power off', { kind: 'power off', server }, isDown];
    const pause: Button = ['Pause 5 s', { kind: 'freeze', server, forMs: PAUSE_MS }, isDown];
    return { name: `zoo${server}`, buttons: [stop('Kill'), powerOff, isolate, pause] };
  });
}

function clientButtons(client: string, canStart: boolean): Button[] {
  const buttons: Button[] = [
    ['Break connection', { kind: 'break', client, redraws: 0 }],
    ['Partition', { kind: 'partition', client }],
    ['Heal', { kind: 'heal', client }],
    ['Power off', { kind: 'crash-client', client }],
  ];
  return canStart ? [...buttons, ['Restart', { kind: 'start-client', client }]] : buttons;
}
