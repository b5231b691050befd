/** What the editor asks of the language service. Each question carries the whole text, and positions are offsets in it. */
import type { TypeProblem, TypeViolation } from '../../../../labs/runner/grading/type-rules';
import type { LabManifest } from '../../../../labs/runner/manifest';

export interface LabFiles {
  readonly folder: string;
  readonly manifest: LabManifest;
  readonly starter: string;
}

export interface TypeQueries {
  /** The verdict of `npm run lab`'s type check; null for a pass. */
  check(text: string): TypeViolation | null;
  /** The errors that are located in the file itself. */
  diagnose(text: string): readonly TypeProblem[];
  hover(text: string, position: number): Hover | null;
  complete(text: string, position: number): readonly Suggestion[];
  describe(text: string, position: number, name: string): Description | null;
}

/** Plain text, which can come from the reader's file. */
export interface Description {
  readonly signature: string;
  readonly documentation: string;
}

export interface Hover extends Description {
  readonly from: number;
  readonly to: number;
}

export interface Suggestion {
  readonly name: string;
  /** The compiler's word for it: `method`, `const`. */
  readonly kind: string;
  /** The compiler's order of relevance; lower comes first. */
  readonly rank: number;
}
