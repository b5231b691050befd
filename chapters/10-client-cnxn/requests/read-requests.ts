/** Builders for read requests. Each throws an `InvalidArgumentError` if its arguments are invalid. */
import type { BinaryInputArchive } from '#04-serialization/binary-archive.js';
import type { ACL, ClientInfo, Stat } from '#05-jute/records/data.js';
import {
  ExistsRequest,
  ExistsResponse,
  GetACLRequest,
  GetACLResponse,
  GetAllChildrenNumberRequest,
  GetAllChildrenNumberResponse,
  GetChildren2Request,
  GetChildren2Response,
  GetDataRequest,
  GetDataResponse,
  GetEphemeralsRequest,
  GetEphemeralsResponse,
  SyncRequest,
  WhoAmIResponse,
} from '#05-jute/records/proto.js';
import { OpCode } from '#06-network-protocol/opcodes.js';
import type { Chroot } from '#10-client-cnxn/requests/chroot.js';
import type { ClientRequest } from '#10-client-cnxn/requests/client-request.js';
import { jsonStat } from '#10-client-cnxn/requests/json-stat.js';
import { checkedPath } from '#10-client-cnxn/requests/request-arguments.js';
import type { RequestedWatcher } from '#10-client-cnxn/watches/watch-registration.js';

/** The ensemble's configuration node. The chroot does not apply to it. */
export const CONFIG_PATH = '/zookeeper/config';

export function existsRequest(
  chroot: Chroot,
  path: string,
  watcher: RequestedWatcher | undefined,
): ClientRequest<Stat | null> {
  const serverPath = chroot.toServer(checkedPath(path));
  return {
    type: OpCode.exists,
    operation: 'exists',
    path,
    watch: watcher && { kind: 'data', path: serverPath, ...watcher },
    writeBody: (archive, isCovered) =>
      ExistsRequest.write(archive, { path: serverPath, watch: !!watcher && !isCovered }),
    readReply: (archive) => jsonStat(ExistsResponse.read(archive).stat),
    statOf: (stat) => stat,
    whenNoNode: null,
  };
}

export function getDataRequest(
  chroot: Chroot,
  path: string,
  watcher: RequestedWatcher | undefined,
): ClientRequest<GetDataResponse> {
  return buildGetDataRequest('getData', path, chroot.toServer(checkedPath(path)), watcher);
}

export function getConfigRequest(watcher: RequestedWatcher | undefined): ClientRequest<GetDataResponse> {
  return buildGetDataRequest('getConfig', CONFIG_PATH, CONFIG_PATH, watcher);
}

function buildGetDataRequest(
  operation: string,
  path: string,
  serverPath: string,
  watcher: RequestedWatcher | undefined,
): ClientRequest<GetDataResponse> {
  return {
    type: OpCode.getData,
    operation,
    path,
    watch: watcher && { kind: 'data', path: serverPath, ...watcher },
    writeBody: (archive, isCovered) =>
      GetDataRequest.write(archive, { path: serverPath, watch: !!watcher && !isCovered }),
    readReply: readData,
    statOf: ({ stat }) => stat,
  };
}

export function getChildrenRequest(
  chroot: Chroot,
  path: string,
  watcher: RequestedWatcher | undefined,
): ClientRequest<{ children: string[]; stat: Stat }> {
  const serverPath = chroot.toServer(checkedPath(path));
  return {
    type: OpCode.getChildren2,
    operation: 'getChildren',
    path,
    watch: watcher && { kind: 'child', path: serverPath, ...watcher },
    writeBody: (archive, isCovered) =>
      GetChildren2Request.write(archive, { path: serverPath, watch: !!watcher && !isCovered }),
    readReply: readChildren,
    statOf: ({ stat }) => stat,
  };
}

export function getAllChildrenNumberRequest(chroot: Chroot, path: string): ClientRequest<number> {
  return {
    type: OpCode.getAllChildrenNumber,
    operation: 'getAllChildrenNumber',
    path: checkedPath(path),
    writeBody: (archive) => GetAllChildrenNumberRequest.write(archive, { path: chroot.toServer(path) }),
    readReply: (archive) => GetAllChildrenNumberResponse.read(archive).totalNumber,
  };
}

export function getEphemeralsRequest(chroot: Chroot, path: string): ClientRequest<string[]> {
  return {
    type: OpCode.getEphemerals,
    operation: 'getEphemerals',
    path: checkedPath(path),
    writeBody: (archive) => GetEphemeralsRequest.write(archive, { prefixPath: chroot.toServer(path) }),
    readReply: (archive) =>
      (GetEphemeralsResponse.read(archive).ephemerals ?? []).map((serverPath) => chroot.toClient(serverPath ?? '')),
  };
}

export function getAclRequest(chroot: Chroot, path: string): ClientRequest<{ acl: ACL[]; stat: Stat }> {
  return {
    type: OpCode.getACL,
    operation: 'getACL',
    path: checkedPath(path),
    writeBody: (archive) => GetACLRequest.write(archive, { path: chroot.toServer(path) }),
    readReply: readAcl,
  };
}

export function syncRequest(chroot: Chroot, path: string): ClientRequest<void> {
  return {
    type: OpCode.sync,
    operation: 'sync',
    path: checkedPath(path),
    writeBody: (archive) => SyncRequest.write(archive, { path: chroot.toServer(path) }),
    readReply: () => {},
  };
}

export function whoAmIRequest(): ClientRequest<ClientInfo[]> {
  return {
    type: OpCode.whoAmI,
    operation: 'whoAmI',
    readReply: (archive) => WhoAmIResponse.read(archive).clientInfo ?? [],
  };
}

export function readData(archive: BinaryInputArchive): GetDataResponse {
  const reply = GetDataResponse.read(archive);
  jsonStat(reply.stat);
  return reply;
}

function readChildren(archive: BinaryInputArchive): { children: string[]; stat: Stat } {
  const { children, stat } = GetChildren2Response.read(archive);
  return { children: (children ?? []) as string[], stat: jsonStat(stat) };
}

function readAcl(archive: BinaryInputArchive): { acl: ACL[]; stat: Stat } {
  const { acl, stat } = GetACLResponse.read(archive);
  return { acl: acl ?? [], stat: jsonStat(stat) };
}
