import { Buffer } from 'node:buffer';
import { CONFIG_PATH } from '#01-data-model/znode/reserved-paths.js';
import { GetDataResponse, ReconfigRequest } from '#05-jute/records/proto.js';
import { ErrorCode, KeeperException } from '#06-network-protocol/error-codes.js';
import { OpCode } from '#06-network-protocol/opcodes.js';
import { Perms } from '#06-network-protocol/znode/acls.js';
import { nextRecord } from '#12-request-processors/change-record.js';
import type { WriteOperation } from '#12-request-processors/operations/operation.js';

/** The configuration node's version stays at -1 instead of counting writes. */
const CONFIG_NODE_VERSION = -1;

/** Changes the ensemble's membership. Always fails on a standalone server. */
export const reconfig: WriteOperation<ReconfigRequest> = {
  kind: 'write',
  opcode: OpCode.reconfig,
  decode: ReconfigRequest.read,
  prepare({ state, identities, zxid, timeMs }, request) {
    if (!state.reconfigure) throw KeeperException.of(ErrorCode.ReconfigDisabled);
    const configuration = state.reconfigure(request, zxid);
    const node = state.changes.require(CONFIG_PATH);
    state.access.check(node.acl, Perms.write, identities);
    configuration.propose();
    const changed = nextRecord(node, zxid);
    changed.data = Buffer.from(configuration.text);
    changed.version = CONFIG_NODE_VERSION;
    changed.mzxid = zxid;
    changed.mtime = timeMs;
    state.changes.add(changed);
    return { type: OpCode.reconfig, record: { path: CONFIG_PATH, data: changed.data, version: CONFIG_NODE_VERSION } };
  },
  writeReply({ data = null, stat }, reply) {
    if (stat) GetDataResponse.write(reply, { data, stat });
  },
};
