/** Names the function that handled the selected step and its counterpart in Apache ZooKeeper, and shows its code. */

import Link from '@docusaurus/Link';
import type { NoHandlerReason } from '@simulator/player/handlers/step.js';
import { type StepHandler, stepHandlers } from '@simulator/player/handlers/step-handlers.js';
import { type ReactNode, useEffect, useLayoutEffect, useRef, useState } from 'react';
import type { FunctionCode, StepCodeData } from '../../../generate/step-code';
import { download } from '../../download';
import Snippet from '../Snippet';
import type { ScenarioKind } from './requests';
import styles from './step-code.module.css';

interface Props {
  readonly world: ScenarioKind;
  readonly scenario: string;
  /** The selected options, which tell two-phase from three-phase commit. */
  readonly choices?: Readonly<Record<string, string>>;
  /** All entries of the run, including those after the current step. */
  readonly entries: readonly unknown[];
  /** The selected entry, or -1. */
  readonly index: number;
  readonly startsOpen?: boolean;
}

const RELATIONS: Readonly<Record<StepHandler['relation'], string>> = {
  handler: 'Handled by',
  sender: 'Sent by',
  cause: 'Caused by',
};

const REASONS: Readonly<Record<NoHandlerReason, string>> = {
  fault: 'The simulator caused this event, so no function handled it.',
  narration: 'This step only reports what happened, so no function handled it.',
  undelivered: 'This message never arrived, so no function handled it.',
  fake: 'This simulation runs only the election, and fakes the synchronization.',
  unknown: 'No function is listed for this step.',
};

export default function StepCode({ world, scenario, choices, entries, index, startsOpen = false }: Props): ReactNode {
  const { functions = [], reason = null } = stepHandlers({ kind: world, scenario, choices, entries }, index) ?? {};
  const [isOpen, setOpen] = useState(startsOpen);
  const [data, setData] = useState<StepCodeData | 'loading' | 'failed'>('loading');
  useEffect(() => {
    if (!isOpen) return;
    download<StepCodeData>('step-code').then(setData, () => setData('failed'));
  }, [isOpen]);
  const [first] = functions;
  return (
    <details
      className={styles.stepCode}
      open={startsOpen}
      data-step-code
      onToggle={(event) => setOpen(event.currentTarget.open)}
    >
      <summary>
        <span key={index} className={styles.headline}>
          {first !== undefined && <Names handler={first} isLost={reason === 'undelivered'} />}
          {first === undefined &&
            (reason === null ? 'Select a step to see the code that handled it.' : REASONS[reason])}
        </span>
      </summary>
      {isOpen && (
        <div className={styles.body}>
          <Body key={index} functions={functions} data={data} />
        </div>
      )}
    </details>
  );
}

function Names({ handler, isLost }: { readonly handler: StepHandler; readonly isLost: boolean }): ReactNode {
  const { relation, symbol, apache } = handler;
  return (
    <>
      <span className={styles.clause}>
        {isLost ? 'Lost. ' : ''}
        {RELATIONS[relation]} <Name name={symbol} />
        {apache !== null && '; '}
      </span>
      {apache !== null && (
        <span className={styles.clause}>
          in Apache<span className={styles.optional}> ZooKeeper</span>, <Name name={apache} />
        </span>
      )}
    </>
  );
}

/** Where space is short, the class is truncated before the method. */
function Name({ name }: { readonly name: string }): ReactNode {
  const dot = Math.max(0, name.indexOf('.'));
  return (
    <code className={styles.name}>
      {dot > 0 && <span>{name.slice(0, dot)}</span>}
      <span>{name.slice(dot)}</span>
    </code>
  );
}

interface BodyProps {
  readonly functions: readonly StepHandler[];
  readonly data: StepCodeData | 'loading' | 'failed';
}

function Body({ functions, data }: BodyProps): ReactNode {
  const [chosenSymbol, setChosenSymbol] = useState<string | null>(null);
  const shown = functions.find(({ symbol }) => symbol === chosenSymbol) ?? functions[0];
  if (shown === undefined) return <p className={styles.note}>Select a message to see its code here.</p>;
  if (data === 'failed') return <p className={styles.note}>The code did not load. Close this section and reopen it.</p>;
  const code = data === 'loading' ? undefined : data[shown.symbol];
  if (code === undefined) return <p className={styles.note}>The code is loading …</p>;
  return (
    <>
      {functions.length > 1 && (
        <div className={styles.functions}>
          {functions.map(({ symbol, relation }) => (
            <button
              key={symbol}
              type="button"
              aria-pressed={symbol === shown.symbol}
              onClick={() => setChosenSymbol(symbol)}
            >
              {relation !== 'handler' && `${RELATIONS[relation]} `}
              <Name name={symbol} />
            </button>
          ))}
        </div>
      )}
      {/* The key hides a revealed answer again when another function is shown. */}
      <Code key={shown.symbol} snippet={code.snippet} />
      <Links code={code} apache={shown.apache} />
    </>
  );
}

/** Starts at the declaration, because a long doc comment would otherwise fill the view. */
function Code({ snippet }: Pick<FunctionCode, 'snippet'>): ReactNode {
  const container = useRef<HTMLDivElement>(null);
  useLayoutEffect(() => {
    const pre = container.current?.querySelector('pre');
    const lines = [...(pre?.querySelectorAll('.token-line') ?? [])];
    const declaration = lines.find(({ textContent }) => !/^\s*\/?\*/.test(textContent ?? ''));
    if (!pre || declaration === undefined) return;
    const offset = declaration.getBoundingClientRect().top - pre.getBoundingClientRect().top;
    if (offset > pre.clientHeight / 3) pre.scrollTop += offset;
  }, []);
  return (
    <div ref={container} className={styles.code}>
      <Snippet {...snippet} />
    </div>
  );
}

function Links({ code, apache }: { readonly code: FunctionCode; readonly apache: string | null }): ReactNode {
  return (
    <p className={styles.links}>
      <Link to={code.chapter.href}>{code.chapter.label}</Link>
      {code.apacheUrl !== null && <Link to={code.apacheUrl}>{`Apache's ${apache}`}</Link>}
    </p>
  );
}
