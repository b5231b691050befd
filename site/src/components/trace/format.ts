/** What plugins/remark-traces.ts writes into a page. The code and the call stacks are downloaded when they are shown. */
import type { Handoff, Question } from '../../../../traces/tour';
import type { Values } from '../../../../traces/values';
import type { Layout } from './layout';

export interface TraceData {
  readonly name: string;
  readonly title: string;
  readonly setting: string;
  /** `ZooKeeper 3.9.5 and Curator 5.9.0` */
  readonly releases: string;
  readonly layout: Layout;
}

export interface StepsData {
  readonly name: string;
  readonly steps: readonly StepText[];
  /** The number of the step before these. */
  readonly previous: string | null;
  /** The number of the trace's last step. */
  readonly count: number;
}

export interface StepData {
  readonly name: string;
  readonly step: StepText;
  /** The step's address on the tour's page. */
  readonly url: string;
}

export interface StepText {
  /** Several, if consecutive steps show the same code, values and notes. */
  readonly numbers: readonly [string, ...string[]];
  readonly on: string;
  readonly thread: string | null;
  readonly via: Handoff | null;
  readonly caption: string;
  readonly difference: string | null;
  readonly apache: SideText | null;
  readonly ours: SideText | null;
}

export interface SideText {
  readonly name: string;
  readonly url: string | null;
  readonly values: Values;
  readonly notes: readonly string[];
}

export interface QuestionData extends Question {
  readonly name: string;
  readonly on: string;
  readonly breakpoint: string;
  readonly printed: string;
}

export const labelOf = ({ numbers }: StepText): string =>
  numbers.length === 1 ? numbers[0] : `${numbers[0]}–${numbers.at(-1)}`;

export const stepAnchor = (trace: string, number: string): string => `${trace}-${number}`;
