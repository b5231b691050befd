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
  /** Whether the screen shows only the open step. */
  readonly isCompact: boolean;
}

export interface StepText {
  readonly number: string;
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

export const stepAnchor = (trace: string, number: string): string => `${trace}-${number}`;
