/**
 * Generated from txn.jute. Do not edit. To regenerate, run:
 *     npm run jute
 *
 * Transactions: the state changes that the leader derives from requests. They are written to the transaction log,
 * proposed to the followers and applied to the data tree.
 */
import type { Buffer } from 'node:buffer';
import type { RecordType } from '#04-serialization/record-type.js';
import { readUstring, writeUstring } from '#05-jute/elements.js';
import { ACL } from '#05-jute/records/data.js';
import type { SessionId, Zxid } from '#06-network-protocol/ids.js';

/**
 * Follows a transaction, and holds the expected digest of the whole tree after it is applied.
 *
 * @apache txn.TxnDigest
 */
export interface TxnDigest {
  /** The version of the digest algorithm. */
  version: number;
  treeDigest: bigint;
}

export const TxnDigest: RecordType<TxnDigest> = {
  name: 'TxnDigest',
  fields: [
    { name: 'version', type: 'int' },
    { name: 'treeDigest', type: 'long' },
  ],
  write(archive, record) {
    archive.writeInt(record.version);
    archive.writeLong(record.treeDigest);
  },
  read(archive) {
    return {
      version: archive.readInt(),
      treeDigest: archive.readLong(),
    };
  },
};

/**
 * Precedes every transaction.
 *
 * @apache txn.TxnHeader
 */
export interface TxnHeader {
  /** The ID of the session that sent the request. */
  clientId: SessionId;
  /** The xid of the request. */
  cxid: number;
  zxid: Zxid;
  /** The time at which the leader created the transaction, in milliseconds since the Unix epoch. */
  time: number;
  /** The opcode, which determines the type of the record that follows. */
  type: number;
}

export const TxnHeader: RecordType<TxnHeader> = {
  name: 'TxnHeader',
  fields: [
    { name: 'clientId', type: 'long' },
    { name: 'cxid', type: 'int' },
    { name: 'zxid', type: 'long' },
    { name: 'time', type: 'long' },
    { name: 'type', type: 'int' },
  ],
  write(archive, record) {
    archive.writeLong(record.clientId);
    archive.writeInt(record.cxid);
    archive.writeLong(record.zxid);
    archive.writeLongNumber(record.time);
    archive.writeInt(record.type);
  },
  read(archive) {
    return {
      clientId: archive.readLong() as SessionId,
      cxid: archive.readInt(),
      zxid: archive.readLong() as Zxid,
      time: archive.readLongNumber(),
      type: archive.readInt(),
    };
  },
};

/**
 * The log format before 3.4. It lacks the parent's cversion, which the server must compute.
 *
 * @apache txn.CreateTxnV0
 */
export interface CreateTxnV0 {
  path: string | null;
  data: Buffer | null;
  acl: ACL[] | null;
  ephemeral: boolean;
}

export const CreateTxnV0: RecordType<CreateTxnV0> = {
  name: 'CreateTxnV0',
  fields: [
    { name: 'path', type: 'ustring' },
    { name: 'data', type: 'buffer' },
    { name: 'acl', type: { vector: { record: () => ACL } } },
    { name: 'ephemeral', type: 'boolean' },
  ],
  write(archive, record) {
    archive.writeString(record.path);
    archive.writeBuffer(record.data);
    archive.writeVector(record.acl, ACL.write);
    archive.writeBoolean(record.ephemeral);
  },
  read(archive) {
    return {
      path: archive.readString(),
      data: archive.readBuffer(),
      acl: archive.readVector(ACL.read),
      ephemeral: archive.readBoolean(),
    };
  },
};

/** @apache txn.CreateTxn */
export interface CreateTxn {
  path: string | null;
  data: Buffer | null;
  acl: ACL[] | null;
  /** Whether the znode is ephemeral, owned by the session in the header. */
  ephemeral: boolean;
  /** The parent's cversion after the create. */
  parentCVersion: number;
}

export const CreateTxn: RecordType<CreateTxn> = {
  name: 'CreateTxn',
  fields: [
    { name: 'path', type: 'ustring' },
    { name: 'data', type: 'buffer' },
    { name: 'acl', type: { vector: { record: () => ACL } } },
    { name: 'ephemeral', type: 'boolean' },
    { name: 'parentCVersion', type: 'int' },
  ],
  write(archive, record) {
    archive.writeString(record.path);
    archive.writeBuffer(record.data);
    archive.writeVector(record.acl, ACL.write);
    archive.writeBoolean(record.ephemeral);
    archive.writeInt(record.parentCVersion);
  },
  read(archive) {
    return {
      path: archive.readString(),
      data: archive.readBuffer(),
      acl: archive.readVector(ACL.read),
      ephemeral: archive.readBoolean(),
      parentCVersion: archive.readInt(),
    };
  },
};

/** @apache txn.CreateTTLTxn */
export interface CreateTTLTxn {
  path: string | null;
  data: Buffer | null;
  acl: ACL[] | null;
  parentCVersion: number;
  /** In milliseconds. */
  ttl: number;
}

export const CreateTTLTxn: RecordType<CreateTTLTxn> = {
  name: 'CreateTTLTxn',
  fields: [
    { name: 'path', type: 'ustring' },
    { name: 'data', type: 'buffer' },
    { name: 'acl', type: { vector: { record: () => ACL } } },
    { name: 'parentCVersion', type: 'int' },
    { name: 'ttl', type: 'long' },
  ],
  write(archive, record) {
    archive.writeString(record.path);
    archive.writeBuffer(record.data);
    archive.writeVector(record.acl, ACL.write);
    archive.writeInt(record.parentCVersion);
    archive.writeLongNumber(record.ttl);
  },
  read(archive) {
    return {
      path: archive.readString(),
      data: archive.readBuffer(),
      acl: archive.readVector(ACL.read),
      parentCVersion: archive.readInt(),
      ttl: archive.readLongNumber(),
    };
  },
};

/** @apache txn.CreateContainerTxn */
export interface CreateContainerTxn {
  path: string | null;
  data: Buffer | null;
  acl: ACL[] | null;
  parentCVersion: number;
}

export const CreateContainerTxn: RecordType<CreateContainerTxn> = {
  name: 'CreateContainerTxn',
  fields: [
    { name: 'path', type: 'ustring' },
    { name: 'data', type: 'buffer' },
    { name: 'acl', type: { vector: { record: () => ACL } } },
    { name: 'parentCVersion', type: 'int' },
  ],
  write(archive, record) {
    archive.writeString(record.path);
    archive.writeBuffer(record.data);
    archive.writeVector(record.acl, ACL.write);
    archive.writeInt(record.parentCVersion);
  },
  read(archive) {
    return {
      path: archive.readString(),
      data: archive.readBuffer(),
      acl: archive.readVector(ACL.read),
      parentCVersion: archive.readInt(),
    };
  },
};

/** @apache txn.DeleteTxn */
export interface DeleteTxn {
  path: string | null;
}

export const DeleteTxn: RecordType<DeleteTxn> = {
  name: 'DeleteTxn',
  fields: [{ name: 'path', type: 'ustring' }],
  write(archive, record) {
    archive.writeString(record.path);
  },
  read(archive) {
    return {
      path: archive.readString(),
    };
  },
};

/** @apache txn.SetDataTxn */
export interface SetDataTxn {
  path: string | null;
  data: Buffer | null;
  /** The new data version. */
  version: number;
}

export const SetDataTxn: RecordType<SetDataTxn> = {
  name: 'SetDataTxn',
  fields: [
    { name: 'path', type: 'ustring' },
    { name: 'data', type: 'buffer' },
    { name: 'version', type: 'int' },
  ],
  write(archive, record) {
    archive.writeString(record.path);
    archive.writeBuffer(record.data);
    archive.writeInt(record.version);
  },
  read(archive) {
    return {
      path: archive.readString(),
      data: archive.readBuffer(),
      version: archive.readInt(),
    };
  },
};

/**
 * Appears only in a multi, and changes nothing.
 *
 * @apache txn.CheckVersionTxn
 */
export interface CheckVersionTxn {
  path: string | null;
  version: number;
}

export const CheckVersionTxn: RecordType<CheckVersionTxn> = {
  name: 'CheckVersionTxn',
  fields: [
    { name: 'path', type: 'ustring' },
    { name: 'version', type: 'int' },
  ],
  write(archive, record) {
    archive.writeString(record.path);
    archive.writeInt(record.version);
  },
  read(archive) {
    return {
      path: archive.readString(),
      version: archive.readInt(),
    };
  },
};

/** @apache txn.SetACLTxn */
export interface SetACLTxn {
  path: string | null;
  acl: ACL[] | null;
  /** The new ACL version (aversion). */
  version: number;
}

export const SetACLTxn: RecordType<SetACLTxn> = {
  name: 'SetACLTxn',
  fields: [
    { name: 'path', type: 'ustring' },
    { name: 'acl', type: { vector: { record: () => ACL } } },
    { name: 'version', type: 'int' },
  ],
  write(archive, record) {
    archive.writeString(record.path);
    archive.writeVector(record.acl, ACL.write);
    archive.writeInt(record.version);
  },
  read(archive) {
    return {
      path: archive.readString(),
      acl: archive.readVector(ACL.read),
      version: archive.readInt(),
    };
  },
};

/**
 * Unused.
 *
 * @apache txn.SetMaxChildrenTxn
 */
export interface SetMaxChildrenTxn {
  path: string | null;
  max: number;
}

export const SetMaxChildrenTxn: RecordType<SetMaxChildrenTxn> = {
  name: 'SetMaxChildrenTxn',
  fields: [
    { name: 'path', type: 'ustring' },
    { name: 'max', type: 'int' },
  ],
  write(archive, record) {
    archive.writeString(record.path);
    archive.writeInt(record.max);
  },
  read(archive) {
    return {
      path: archive.readString(),
      max: archive.readInt(),
    };
  },
};

/** @apache txn.CreateSessionTxn */
export interface CreateSessionTxn {
  /** The session timeout, in milliseconds. */
  timeOut: number;
}

export const CreateSessionTxn: RecordType<CreateSessionTxn> = {
  name: 'CreateSessionTxn',
  fields: [{ name: 'timeOut', type: 'int' }],
  write(archive, record) {
    archive.writeInt(record.timeOut);
  },
  read(archive) {
    return {
      timeOut: archive.readInt(),
    };
  },
};

/** @apache txn.CloseSessionTxn */
export interface CloseSessionTxn {
  /** The session's ephemeral znodes, which are deleted with it. */
  paths2Delete: (string | null)[] | null;
}

export const CloseSessionTxn: RecordType<CloseSessionTxn> = {
  name: 'CloseSessionTxn',
  fields: [{ name: 'paths2Delete', type: { vector: 'ustring' } }],
  write(archive, record) {
    archive.writeVector(record.paths2Delete, writeUstring);
  },
  read(archive) {
    return {
      paths2Delete: archive.readVector(readUstring),
    };
  },
};

/**
 * A failed request. It is still logged, because it was assigned a zxid.
 *
 * @apache txn.ErrorTxn
 */
export interface ErrorTxn {
  err: number;
}

export const ErrorTxn: RecordType<ErrorTxn> = {
  name: 'ErrorTxn',
  fields: [{ name: 'err', type: 'int' }],
  write(archive, record) {
    archive.writeInt(record.err);
  },
  read(archive) {
    return {
      err: archive.readInt(),
    };
  },
};

/**
 * One transaction within a MultiTxn.
 *
 * @apache txn.Txn
 */
export interface Txn {
  type: number;
  /** The serialized transaction record of that type. */
  data: Buffer | null;
}

export const Txn: RecordType<Txn> = {
  name: 'Txn',
  fields: [
    { name: 'type', type: 'int' },
    { name: 'data', type: 'buffer' },
  ],
  write(archive, record) {
    archive.writeInt(record.type);
    archive.writeBuffer(record.data);
  },
  read(archive) {
    return {
      type: archive.readInt(),
      data: archive.readBuffer(),
    };
  },
};

/** @apache txn.MultiTxn */
export interface MultiTxn {
  txns: Txn[] | null;
}

export const MultiTxn: RecordType<MultiTxn> = {
  name: 'MultiTxn',
  fields: [{ name: 'txns', type: { vector: { record: () => Txn } } }],
  write(archive, record) {
    archive.writeVector(record.txns, Txn.write);
  },
  read(archive) {
    return {
      txns: archive.readVector(Txn.read),
    };
  },
};
