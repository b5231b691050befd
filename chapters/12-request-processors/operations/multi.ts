/**
 * The multi operation: several writes in one atomic transaction. Each step is prepared as if the earlier steps had
 * already been applied. If one fails, the change records of the others are rolled back and the logged transaction
 * contains the error, so that applying it changes nothing.
 *
 * A failed multi is still answered with error code 0 in the header, because each step has its own result.
 */
import type { TxnResult } from '#01-data-model/apply-txn.js';
import { ErrorCode, KeeperException } from '#06-network-protocol/error-codes.js';
import { type MultiResult, type MultiStep, readMultiRequest, writeMultiResponse } from '#06-network-protocol/multi.js';
import { OpCode } from '#06-network-protocol/opcodes.js';
import type { TxnBody } from '#06-network-protocol/transactions/txn.js';
import { isContainer, isCreateMode, isTtl } from '#06-network-protocol/znode/create-mode.js';
import { AclBudget } from '#12-request-processors/operations/acl-budget.js';
import { check } from '#12-request-processors/operations/check.js';
import { create, create2, createContainer, createTtl } from '#12-request-processors/operations/create.js';
import { deleteNode } from '#12-request-processors/operations/delete.js';
import type { TxnContext, WriteOperation } from '#12-request-processors/operations/operation.js';
import { requirePath } from '#12-request-processors/operations/request-path.js';
import { setData } from '#12-request-processors/operations/set-data.js';

const stepOperations: ReadonlyMap<number, WriteOperation> = new Map<number, WriteOperation>(
  [create, create2, createContainer, createTtl, deleteNode, setData, check].map((operation) => [
    operation.opcode,
    operation,
  ]),
);

export const multi: WriteOperation<MultiStep[]> = {
  kind: 'write',
  opcode: OpCode.multi,
  decode: readMultiRequest,
  prepare(context, steps) {
    if (!steps.every(isWrite)) throw KeeperException.of(ErrorCode.MarshallingError);
    const acls = new AclBudget(context.state.access);
    const bodies = context.state.changes.decideSteps(steps.map(normalizeStep), (step) => {
      const body = prepareStep(context, step);
      acls.add(body);
      return body;
    });
    if (bodies.some(isMarshallingError)) throw KeeperException.of(ErrorCode.MarshallingError);
    acls.check();
    return { type: OpCode.multi, record: { steps: bodies } };
  },
  writeReply(result, reply) {
    writeMultiResponse(reply, result.steps.map(toMultiResult));
  },
};

/** If any step is not a supported write, the whole request is malformed and no step is attempted. */
const isWrite = ({ type }: MultiStep): boolean => stepOperations.has(type);

/**
 * Derives a step's type from its opcode and flags. Unlike in a plain create, the flags can make the node a container.
 *
 * @throws {KeeperException} MarshallingError if the step is malformed, which fails the whole request; an invalid path
 * fails only its own step
 */
function normalizeStep(step: MultiStep): MultiStep {
  requirePath(step.record.path);
  switch (step.type) {
    case OpCode.create:
    case OpCode.create2:
    case OpCode.createContainer: {
      const { flags, acl } = step.record;
      if (acl === null || !isCreateMode(flags) || isTtl(flags)) throw KeeperException.of(ErrorCode.MarshallingError);
      return isContainer(flags) ? { type: OpCode.createContainer, record: step.record } : step;
    }
    case OpCode.createTTL: {
      const { ttl: _, ...record } = step.record;
      return isCreateMode(record.flags) && isTtl(record.flags) ? step : { type: OpCode.create, record };
    }
    default:
      step.type satisfies (typeof OpCode)['delete' | 'setData' | 'check' | 'getData' | 'getChildren'];
      return step;
  }
}

/** A marshalling error in any step fails the whole request. */
const isMarshallingError = (body: TxnBody): boolean =>
  body.type === OpCode.error && body.record.err === ErrorCode.MarshallingError;

function prepareStep(context: TxnContext, step: MultiStep): TxnBody {
  return (stepOperations.get(step.type) as WriteOperation).prepare(context, step.record);
}

type NeverAStep = (typeof OpCode)[
  | 'createSession'
  | 'closeSession'
  | 'deleteContainer'
  | 'reconfig'
  | 'setACL'
  | 'multi'];

function toMultiResult(step: TxnResult): MultiResult {
  switch (step.type) {
    case OpCode.create:
      return { type: OpCode.create, path: step.path };
    case OpCode.create2:
    case OpCode.createContainer:
    case OpCode.createTTL:
      if (step.stat) return { type: OpCode.create2, path: step.path, stat: step.stat };
      break;
    case OpCode.setData:
      if (step.stat) return { type: OpCode.setData, stat: step.stat };
      break;
    case OpCode.delete:
    case OpCode.check:
      if (step.error === ErrorCode.OK) return { type: step.type };
      break;
    default:
      step.type satisfies typeof OpCode.error | NeverAStep;
  }
  return { type: OpCode.error, error: step.error };
}
