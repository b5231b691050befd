/**
 * The steps and results of `multi`, and their conversion to and from wire records. Steps are plain objects, and each
 * result's type follows from its step:
 *
 *     const [created, , counter] = await zooKeeper.multi([
 *       { op: 'create', path: '/jobs/j-', mode: CreateMode.persistentSequential },
 *       { op: 'check', path: '/config', version: 7 },
 *       { op: 'setData', path: '/counter', data: '8', version: 7 },
 *     ]);
 *     created.path; counter.stat.version;
 *
 * A multi of writes is atomic. Reads cannot be mixed with writes, and each read succeeds or fails independently.
 *
 * @apache Op, OpResult
 */
import type { Buffer } from 'node:buffer';
import type { ACL, Stat } from '#05-jute/records/data.js';
import { ErrorCode as Code, type ErrorCode } from '#06-network-protocol/error-codes.js';
import type { MultiResult, MultiStep } from '#06-network-protocol/multi.js';
import { OpCode } from '#06-network-protocol/opcodes.js';
import { isContainer, isEphemeral, isTtl } from '#06-network-protocol/znode/create-mode.js';
import { InvalidArgumentError, MultiException, type StepError } from '#10-client-cnxn/client-errors.js';
import type { Chroot } from '#10-client-cnxn/requests/chroot.js';
import { jsonStat } from '#10-client-cnxn/requests/json-stat.js';
import {
  CREATE_OPTIONS,
  type CreateOptions,
  checkCreate,
  checkedPath,
  checkOptions,
  createRecord,
  createTtlRecord,
  type Data,
  toRequiredDataBuffer,
  VERSION_OPTION,
} from '#10-client-cnxn/requests/request-arguments.js';
import { anything, type OptionSchema, required } from '#runtime/option-validation.js';

/** Creates a node, like `ZooKeeper.create`. */
export type CreateStep = { readonly op: 'create'; readonly path: string; readonly data?: Data } & CreateOptions;
/** Deletes a node, like `ZooKeeper.delete`. */
export type DeleteStep = { readonly op: 'delete'; readonly path: string; readonly version?: number };
/** Replaces a node's data, like `ZooKeeper.setData`. */
export type SetDataStep = {
  readonly op: 'setData';
  readonly path: string;
  readonly data: Data;
  readonly version?: number;
};
/** Fails the transaction unless the node exists and has this data version. */
export type CheckStep = { readonly op: 'check'; readonly path: string; readonly version: number };
export type GetDataStep = { readonly op: 'getData'; readonly path: string };
export type GetChildrenStep = { readonly op: 'getChildren'; readonly path: string };

/** One operation of a `multi`. */
export type Op = CreateStep | DeleteStep | SetDataStep | CheckStep | GetDataStep | GetChildrenStep;

interface ResultOfOp {
  /** The server returns a `stat` only for container and TTL nodes. */
  create: { readonly op: 'create'; readonly path: string; readonly stat?: Stat };
  delete: { readonly op: 'delete' };
  setData: { readonly op: 'setData'; readonly stat: Stat };
  check: { readonly op: 'check' };
  getData: { readonly op: 'getData'; readonly data: Buffer | null; readonly stat: Stat } | StepError;
  getChildren: { readonly op: 'getChildren'; readonly children: string[] } | StepError;
}

/** The fields that each kind of step accepts. Paths and data are validated when the request is built. */
const STEP_SCHEMAS: { readonly [Name in Op['op']]: OptionSchema<Extract<Op, { op: Name }>> } = {
  create: { op: anything, path: anything, data: anything, ...CREATE_OPTIONS },
  delete: { op: anything, path: anything, version: VERSION_OPTION },
  setData: { op: anything, path: anything, data: anything, version: VERSION_OPTION },
  check: { op: anything, path: anything, version: required(VERSION_OPTION) },
  getData: { op: anything, path: anything },
  getChildren: { op: anything, path: anything },
};

/** The result of one `multi` step. Its `op` is that of the step, or `error` for a failed read. */
export type OpResult = ResultOfOp[Op['op']];
/** The results of a `multi`: a tuple with the matching result type for each step. */
export type OpResults<S extends readonly Op[]> = { -readonly [I in keyof S]: ResultOfOp[S[I]['op']] };

/** Whether all steps are reads, which are sent with the multiRead opcode. */
export function isMultiRead(steps: readonly Op[]): boolean {
  return steps.length > 0 && steps.every(isRead);
}

/** Whether any step creates an ephemeral node. */
export function createsEphemeral(steps: readonly Op[]): boolean {
  return steps.some((step) => step.op === 'create' && step.mode !== undefined && isEphemeral(step.mode));
}

/** @throws {InvalidArgumentError} if a step is invalid; the message gives its index */
export function toMultiSteps(steps: readonly Op[], chroot: Chroot, defaultAcl?: readonly ACL[]): MultiStep[] {
  steps.forEach(checkStep);
  if (steps.some(isRead) && !steps.every(isRead)) {
    throw new InvalidArgumentError(
      'a multi cannot mix reads (getData, getChildren) with writes; use two separate calls',
    );
  }
  return steps.map((step, index) => {
    try {
      return step.op === 'create' ? toCreateStep(step, chroot, defaultAcl) : toMultiStep(step, chroot);
    } catch (error) {
      if (!(error instanceof InvalidArgumentError)) throw error;
      throw new InvalidArgumentError(`multi step ${index}: ${error.message}`);
    }
  });
}

/**
 * @param results one per step
 * @throws {MultiException} if a write step failed and the transaction was rolled back
 */
export function toStepResults(steps: readonly Op[], results: readonly MultiResult[], chroot: Chroot): OpResult[] {
  if (!isMultiRead(steps)) throwFirstError(steps, results, chroot);
  return results.map((result) => toStepResult(result, chroot)) as OpResult[];
}

const isRead = (step: Op): boolean => step.op === 'getData' || step.op === 'getChildren';

function checkStep(step: Op, index: number): void {
  const context = `multi step ${index}`;
  if (!Object.hasOwn(STEP_SCHEMAS, step?.op)) {
    throw new InvalidArgumentError(`${context}: op must be one of ${Object.keys(STEP_SCHEMAS).join(', ')}`);
  }
  checkOptions(context, step, STEP_SCHEMAS[step.op]);
}

function toMultiStep(step: Exclude<Op, CreateStep>, chroot: Chroot): MultiStep {
  const path = chroot.toServer(checkedPath(step.path));
  switch (step.op) {
    case 'delete':
      return { type: OpCode.delete, record: { path, version: step.version ?? -1 } };
    case 'setData':
      return {
        type: OpCode.setData,
        record: { path, data: toRequiredDataBuffer(step.data), version: step.version ?? -1 },
      };
    case 'check':
      return { type: OpCode.check, record: { path, version: step.version } };
    case 'getData':
      return { type: OpCode.getData, record: { path, watch: false } };
    case 'getChildren':
      return { type: OpCode.getChildren, record: { path, watch: false } };
  }
}

function toCreateStep(step: CreateStep, chroot: Chroot, defaultAcl: readonly ACL[] | undefined): MultiStep {
  const mode = checkCreate(step.path, step);
  const path = chroot.toServerForCreate(step.path, mode);
  if (isTtl(mode)) return { type: OpCode.createTTL, record: createTtlRecord(path, step.data, step, defaultAcl) };
  const type = isContainer(mode) ? OpCode.createContainer : OpCode.create;
  return { type, record: createRecord(path, step.data, step, defaultAcl) };
}

function throwFirstError(steps: readonly Op[], results: readonly MultiResult[], chroot: Chroot): void {
  const failedStep = results.findIndex((result) => errorCodeOf(result) !== Code.OK);
  const failed = results[failedStep];
  if (!failed) return;
  const errors = results.map((result): StepError => ({ op: 'error', code: errorCodeOf(result) }));
  const code = errorCodeOf(failed);
  const step = steps[failedStep];
  const detail = step && code === Code.NoNode ? chroot.explainNoNode(step.op, step.path) : undefined;
  throw new MultiException(code, step?.path, failedStep, errors, detail);
}

function errorCodeOf(result: MultiResult): ErrorCode {
  return result.type === OpCode.error ? (result.error as ErrorCode) : Code.OK;
}

function toStepResult(result: MultiResult, chroot: Chroot): OpResult | StepError {
  switch (result.type) {
    case OpCode.create:
      return { op: 'create', path: chroot.toClient(result.path) };
    case OpCode.create2:
      return { op: 'create', path: chroot.toClient(result.path), stat: jsonStat(result.stat) };
    case OpCode.delete:
      return { op: 'delete' };
    case OpCode.check:
      return { op: 'check' };
    case OpCode.setData:
      return { op: 'setData', stat: jsonStat(result.stat) };
    case OpCode.getData:
      return { op: 'getData', data: result.data, stat: jsonStat(result.stat) };
    case OpCode.getChildren:
      return { op: 'getChildren', children: result.children };
    case OpCode.error:
      return { op: 'error', code: result.error as ErrorCode };
    default:
      return result satisfies never;
  }
}
