/** The contents of `labs/NN-name/lab.ts`: a lab's title, gaps, points and hints. */

export interface LabManifest {
  /** For example `Session buckets`. */
  readonly title: string;
  /** What the learner can do afterwards, in one sentence. */
  readonly goal: string;
  /** The name of the chapter's file with the gaps, and of the learner's copy: `expiry-queue.ts`. */
  readonly file: string;
  /** The folder in chapters/ that has the file. Default: the lab's own chapter. */
  readonly fileChapter?: string;
  /** The estimated range, for a learner who has read the chapter. */
  readonly effortMinutes: readonly [number, number];
  /** Labs or chapters that are recommended first: `04`. */
  readonly after: readonly string[];
  /** In the order in which a learner fills them. */
  readonly gaps: readonly GapInfo[];
  /** The total over all checks, verified by `npm run labs:verify`. */
  readonly points: number;
  /** Whether the file belongs to the client, so that no server runs it. */
  readonly isClientSide?: boolean;
  /** Only for the capstone. Its gaps are the phases of one program, and only group the graded checks. */
  readonly steps?: readonly BuildStep[];
  /** The budgets that `--fsync-ms` runs, one for each workload. Without them, the lab rejects that flag. */
  readonly fsyncChecks?: readonly string[];
  /** The scenarios of the site's player that run the file. The lab's editor offers them. */
  readonly simulations?: readonly string[];
  /** Directories below chapters/ whose files the checks read. */
  readonly dataDirectories?: readonly string[];
  /** Whether the checks evaluate source text that the file generates. */
  readonly generatesCode?: boolean;
  /** Other modules that are replaced while the learner's file runs: a specifier, and a path below chapters/. */
  readonly substitutes?: Readonly<Record<string, string>>;
}

export interface GapInfo {
  readonly id: string;
  readonly title: string;
  /** From a nudge to nearly the answer. */
  readonly hints: readonly string[];
  /** The starter's body for the gap's one function, which is correct but misses the gap's budgets. Default: it throws. */
  readonly slowBody?: string;
}

/** A step of the capstone. Each has one check without points, except the last, which has all the graded ones. */
export interface BuildStep {
  readonly title: string;
  /** Its file in the lab's `steps/` folder. */
  readonly page: string;
  /** An estimate. */
  readonly minutes: number;
  /** From a nudge to nearly the answer. The last step has those of the gaps instead. */
  readonly hints: readonly string[];
}

export const defineLab = (manifest: LabManifest): LabManifest => manifest;

/** What a step's check and hints have in place of a gap's ID. @param number one-based */
export const stepId = (number: number): string => `step-${number}`;

/** @returns null for a gap's ID */
export const stepNumberOf = (id: string): number | null => (id.startsWith('step-') ? Number(id.slice(5)) : null);

/** `gap 11.2`, or `step 3`. */
export const topicName = (id: string): string => (stepNumberOf(id) === null ? `gap ${id}` : `step ${stepNumberOf(id)}`);

/** Everything that has hints: the steps, and the gaps. */
export const hintTopicsOf = ({ steps = [], gaps }: LabManifest): GapInfo[] => [
  ...steps.slice(0, -1).map(({ title, hints }, index) => ({ id: stepId(index + 1), title, hints })),
  ...gaps,
];

export const hasSlowStarter = ({ gaps }: LabManifest): boolean => gaps.some(({ slowBody }) => slowBody !== undefined);

/** The module that the learner's file replaces: `11-session-buckets/expiry-queue`. */
export const labModuleOf = (folder: string, { file, fileChapter = folder }: LabManifest): string =>
  `${fileChapter}/${file.replace(/\.ts$/, '')}`;
