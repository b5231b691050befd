import type { ReactNode } from 'react';
import type { ScenarioKind } from './worker';

interface Props {
  readonly world: ScenarioKind;
  readonly scenario: string;
  readonly entries: readonly unknown[];
  /** The selected entry, or -1. */
  readonly index: number;
}

/** Shows the function that handled the selected step. */
export default function StepCode(_props: Props): ReactNode {
  return (
    <details data-step-code>
      <summary>Select a step to see the code that handled it.</summary>
    </details>
  );
}
