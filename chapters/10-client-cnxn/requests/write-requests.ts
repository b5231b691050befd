/** Builders for write requests. Each throws an `InvalidArgumentError` if its arguments are invalid. */
import type { BinaryInputArchive } from '#04-serialization/binary-archive.js';
import type { ACL, Stat } from '#05-jute/records/data.js';
import {
  Create2Response,
  CreateRequest,
  CreateResponse,
  CreateTTLRequest,
  DeleteRequest,
  type GetDataResponse,
  ReconfigRequest,
  SetACLRequest,
  SetACLResponse,
  SetDataRequest,
  SetDataResponse,
} from '#05-jute/records/proto.js';
import { type MultiResult, readMultiResponse, writeMultiRequest } from '#06-network-protocol/multi.js';
import { OpCode } from '#06-network-protocol/opcodes.js';
import { isContainer, isEphemeral, isTtl } from '#06-network-protocol/znode/create-mode.js';
import type { Chroot } from '#10-client-cnxn/requests/chroot.js';
import type { ClientRequest } from '#10-client-cnxn/requests/client-request.js';
import { jsonStat } from '#10-client-cnxn/requests/json-stat.js';
import { createsEphemeral, isMultiRead, type Op, toMultiSteps } from '#10-client-cnxn/requests/multi-steps.js';
import { readData } from '#10-client-cnxn/requests/read-requests.js';
import {
  CREATE_NODE_OPTIONS,
  type CreateOptions,
  checkArgument,
  checkCreate,
  checkedAcl,
  checkedPath,
  checkOptions,
  createRecord,
  createTtlRecord,
  type Data,
  RECONFIGURE_OPTIONS,
  type Reconfiguration,
  toRequiredDataBuffer,
  VERSION_OPTION,
} from '#10-client-cnxn/requests/request-arguments.js';

export function createRequest(
  chroot: Chroot,
  path: string,
  data: Data | undefined,
  options: CreateOptions,
  defaultAcl?: readonly ACL[],
): ClientRequest<string> {
  // This also reads container and TTL replies, in which a Stat follows the path.
  const readReply = (archive: BinaryInputArchive): string => chroot.toClient(CreateResponse.read(archive).path ?? '');
  return buildCreateRequest(chroot, path, data, options, defaultAcl, {
    type: OpCode.create,
    operation: 'create',
    readReply,
  });
}

export function createWithStatRequest(
  chroot: Chroot,
  path: string,
  data: Data | undefined,
  options: CreateOptions,
  defaultAcl?: readonly ACL[],
): ClientRequest<{ path: string; stat: Stat }> {
  const readReply = (archive: BinaryInputArchive): { path: string; stat: Stat } => {
    const { path, stat } = Create2Response.read(archive);
    return { path: chroot.toClient(path ?? ''), stat: jsonStat(stat) };
  };
  return buildCreateRequest(chroot, path, data, options, defaultAcl, {
    type: OpCode.create2,
    operation: 'createWithStat',
    readReply,
  });
}

function buildCreateRequest<T>(
  chroot: Chroot,
  path: string,
  data: Data | undefined,
  options: CreateOptions,
  defaultAcl: readonly ACL[] | undefined,
  base: ClientRequest<T>,
): ClientRequest<T> {
  checkOptions('create options', options, CREATE_NODE_OPTIONS);
  const mode = checkCreate(path, options);
  const serverPath = chroot.toServerForCreate(path, mode);
  if (isTtl(mode)) {
    const record = createTtlRecord(serverPath, data, options, defaultAcl);
    return { ...base, type: OpCode.createTTL, path, writeBody: (archive) => CreateTTLRequest.write(archive, record) };
  }
  const record = createRecord(serverPath, data, options, defaultAcl);
  return {
    type: isContainer(mode) ? OpCode.createContainer : base.type,
    operation: base.operation,
    path,
    writeBody: (archive) => CreateRequest.write(archive, record),
    readReply: base.readReply,
    createsEphemeral: isEphemeral(mode),
  };
}

export function deleteRequest(chroot: Chroot, path: string, version: number): ClientRequest<void> {
  checkArgument('version', version, VERSION_OPTION);
  return {
    type: OpCode.delete,
    operation: 'delete',
    path: checkedPath(path),
    writeBody: (archive) => DeleteRequest.write(archive, { path: chroot.toServer(path), version }),
    readReply: noop,
  };
}

export function setDataRequest(chroot: Chroot, path: string, data: Data, version: number): ClientRequest<Stat> {
  checkArgument('version', version, VERSION_OPTION);
  const bytes = toRequiredDataBuffer(data);
  return {
    type: OpCode.setData,
    operation: 'setData',
    path: checkedPath(path),
    writeBody: (archive) => SetDataRequest.write(archive, { path: chroot.toServer(path), data: bytes, version }),
    readReply: (archive) => jsonStat(SetDataResponse.read(archive).stat),
  };
}

export function setAclRequest(chroot: Chroot, path: string, acl: readonly ACL[], version: number): ClientRequest<Stat> {
  checkArgument('version', version, VERSION_OPTION);
  const entries = checkedAcl(acl);
  return {
    type: OpCode.setACL,
    operation: 'setACL',
    path: checkedPath(path),
    writeBody: (archive) => SetACLRequest.write(archive, { path: chroot.toServer(path), acl: entries, version }),
    readReply: (archive) => jsonStat(SetACLResponse.read(archive).stat),
  };
}

export function multiRequest(
  chroot: Chroot,
  steps: readonly Op[],
  defaultAcl?: readonly ACL[],
): ClientRequest<MultiResult[]> {
  const records = toMultiSteps(steps, chroot, defaultAcl);
  return {
    type: isMultiRead(steps) ? OpCode.multiRead : OpCode.multi,
    operation: 'multi',
    createsEphemeral: createsEphemeral(steps),
    writeBody: (archive) => writeMultiRequest(archive, records),
    readReply: readMultiResponse,
  };
}

export function reconfigureRequest(change: Reconfiguration): ClientRequest<GetDataResponse> {
  checkOptions('reconfigure options', change, RECONFIGURE_OPTIONS);
  const { joining = [], leaving = [], members = [], version = -1n } = change;
  const record: ReconfigRequest = {
    joiningServers: joining.join(',') || null,
    leavingServers: leaving.join(',') || null,
    newMembers: members.join(',') || null,
    curConfigId: version,
  };
  return {
    type: OpCode.reconfig,
    operation: 'reconfigure',
    writeBody: (archive) => ReconfigRequest.write(archive, record),
    readReply: readData,
  };
}

const noop = (): void => {};
