import { SetACLRequest, SetACLResponse } from '#05-jute/records/proto.js';
import { OpCode } from '#06-network-protocol/opcodes.js';
import { Perms } from '#06-network-protocol/znode/acls.js';
import { nextRecord } from '#12-request-processors/change-record.js';
import type { WriteOperation } from '#12-request-processors/operations/operation.js';
import { requireValidPath } from '#12-request-processors/operations/request-path.js';
import { nextVersion } from '#12-request-processors/operations/versions.js';

/** The expected version in the request is the ACL version, not the data version. */
export const setAcl: WriteOperation<SetACLRequest> = {
  kind: 'write',
  opcode: OpCode.setACL,
  decode: SetACLRequest.read,
  prepare({ state, identities, zxid }, request) {
    const path = requireValidPath(request.path);
    const acl = state.access.normalize(request.acl, identities);
    const node = state.changes.require(path);
    state.access.check(node.acl, Perms.admin, identities);
    const aversion = nextVersion(node.aversion, request.version);
    const changed = nextRecord(node, zxid);
    changed.aversion = aversion;
    changed.acl = acl;
    state.changes.add(changed);
    return { type: OpCode.setACL, record: { path, acl, version: aversion } };
  },
  writeReply(result, reply) {
    if (result.stat) SetACLResponse.write(reply, { stat: result.stat });
  },
};
