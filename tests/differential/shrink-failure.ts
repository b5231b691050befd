/** Shrinks a sequence on which two servers differ. */
import { OpCode } from '#06-network-protocol/opcodes.js';
import type { DifferentialRunner, Failure } from '#tests/differential/differential-runner.node.js';
import { shrink } from '#tests/differential/shrink.js';
import type { RequestSpec, Step } from '#tests/differential/step.js';

export interface MinimalFailure {
  readonly sequence: readonly Step[];
  readonly failure: Failure;
}

/**
 * @param runner its servers must still be running; each attempt uses a new root node and new sessions
 * @returns null if the failure does not reproduce, for example because it depends on a race between server threads
 */
export async function shrinkFailure(
  runner: Pick<DifferentialRunner, 'run'>,
  sequence: readonly Step[],
  failure: Failure,
): Promise<MinimalFailure | null> {
  let minimal: MinimalFailure | null = null;
  const expectedSignature = signature(failure);
  const stillFails = async (part: readonly Step[]): Promise<boolean> => {
    const result = await runner.run(part);
    if (!result || signature(result) !== expectedSignature) return false;
    minimal = { sequence: part, failure: result };
    return true;
  };
  const failing = sequence.slice(0, failure.stepIndex + 1);
  if (await stillFails(failing)) await shrink(failing, stillFails, simplerSteps);
  return minimal;
}

/** Identifies the difference, because a subsequence may fail for another reason. */
function signature({ difference: { fieldPath, apache, zoowalk } }: Failure): string {
  return `${apache?.kind} ${apache?.about} ${zoowalk?.kind} ${zoowalk?.about} ${fieldPath.replace(/\/[^.]*/g, '/')}`;
}

/** Returns variants with one pipelined request or one multi operation removed. */
function simplerSteps(step: Step): Step[] {
  if (step.kind !== 'requests') return [];
  const { requests } = step;
  if (requests.length > 1) return requests.map((_part, i) => ({ ...step, requests: requests.toSpliced(i, 1) }));
  return requests.flatMap(simplerRequests).map((part) => ({ ...step, requests: [part] }));
}

function simplerRequests(part: RequestSpec): RequestSpec[] {
  const { opcode, body } = part;
  if ((opcode !== OpCode.multi && opcode !== OpCode.multiRead) || !Array.isArray(body)) return [];
  return body.map((_step, i) => ({ ...part, body: body.toSpliced(i, 1) }));
}
