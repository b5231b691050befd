/**
 * The table of client operations: the opcode, the request record and the reply record of each. A multi and its reply
 * consist of steps instead; see multi.ts.
 *
 * @apache ZooDefs.OpCode
 */
import type { RecordType } from '#04-serialization/record-type.js';
import {
  AddWatchRequest,
  AuthPacket,
  CheckVersionRequest,
  CheckWatchesRequest,
  Create2Response,
  CreateRequest,
  CreateResponse,
  CreateTTLRequest,
  DeleteRequest,
  ErrorResponse,
  ExistsRequest,
  ExistsResponse,
  GetACLRequest,
  GetACLResponse,
  GetAllChildrenNumberRequest,
  GetAllChildrenNumberResponse,
  GetChildren2Request,
  GetChildren2Response,
  GetChildrenRequest,
  GetChildrenResponse,
  GetDataRequest,
  GetDataResponse,
  GetEphemeralsRequest,
  GetEphemeralsResponse,
  GetSASLRequest,
  ReconfigRequest,
  RemoveWatchesRequest,
  SetACLRequest,
  SetACLResponse,
  SetDataRequest,
  SetDataResponse,
  SetSASLResponse,
  SetWatches,
  SetWatches2,
  SyncRequest,
  SyncResponse,
  WhoAmIResponse,
} from '#05-jute/records/proto.js';

export interface Operation {
  readonly code: number;
  /** Null if there is no body after the header. */
  readonly request: RecordType<object> | null;
  readonly reply: RecordType<object> | null;
}

export const operations = {
  create: { code: 1, request: CreateRequest, reply: CreateResponse },
  delete: { code: 2, request: DeleteRequest, reply: null },
  exists: { code: 3, request: ExistsRequest, reply: ExistsResponse },
  getData: { code: 4, request: GetDataRequest, reply: GetDataResponse },
  setData: { code: 5, request: SetDataRequest, reply: SetDataResponse },
  getACL: { code: 6, request: GetACLRequest, reply: GetACLResponse },
  setACL: { code: 7, request: SetACLRequest, reply: SetACLResponse },
  getChildren: { code: 8, request: GetChildrenRequest, reply: GetChildrenResponse },
  sync: { code: 9, request: SyncRequest, reply: SyncResponse },
  ping: { code: 11, request: null, reply: null },
  getChildren2: { code: 12, request: GetChildren2Request, reply: GetChildren2Response },
  check: { code: 13, request: CheckVersionRequest, reply: null },
  multi: { code: 14, request: null, reply: null },
  create2: { code: 15, request: CreateRequest, reply: Create2Response },
  reconfig: { code: 16, request: ReconfigRequest, reply: GetDataResponse },
  checkWatches: { code: 17, request: CheckWatchesRequest, reply: null },
  removeWatches: { code: 18, request: RemoveWatchesRequest, reply: null },
  createContainer: { code: 19, request: CreateRequest, reply: Create2Response },
  createTTL: { code: 21, request: CreateTTLRequest, reply: Create2Response },
  multiRead: { code: 22, request: null, reply: null },
  auth: { code: 100, request: AuthPacket, reply: null },
  setWatches: { code: 101, request: SetWatches, reply: null },
  sasl: { code: 102, request: GetSASLRequest, reply: SetSASLResponse },
  getEphemerals: { code: 103, request: GetEphemeralsRequest, reply: GetEphemeralsResponse },
  getAllChildrenNumber: { code: 104, request: GetAllChildrenNumberRequest, reply: GetAllChildrenNumberResponse },
  setWatches2: { code: 105, request: SetWatches2, reply: null },
  addWatch: { code: 106, request: AddWatchRequest, reply: ErrorResponse },
  whoAmI: { code: 107, request: null, reply: WhoAmIResponse },
  closeSession: { code: -11, request: null, reply: null },
} as const satisfies Readonly<Record<string, Operation>>;
