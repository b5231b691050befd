/**
 * Generated from data.jute. Do not edit. To regenerate, run:
 *     npm run jute
 *
 * Znode metadata: identities, ACLs and stats. The other modules build on these records.
 */
import type { RecordType } from '#04-serialization/record-type.js';
import type { SessionId, Zxid } from '#06-network-protocol/ids.js';

/**
 * An identity: an authentication scheme, and an ID within that scheme.
 *
 * @apache data.Id
 */
export interface Id {
  /** For example world, auth, digest, ip, x509, sasl or super. */
  scheme: string | null;
  id: string | null;
}

export const Id: RecordType<Id> = {
  name: 'Id',
  fields: [
    { name: 'scheme', type: 'ustring' },
    { name: 'id', type: 'ustring' },
  ],
  write(archive, record) {
    archive.writeString(record.scheme);
    archive.writeString(record.id);
  },
  read(archive) {
    return {
      scheme: archive.readString(),
      id: archive.readString(),
    };
  },
};

/**
 * An entry in an access control list: the permissions granted to one identity.
 *
 * @apache data.ACL
 */
export interface ACL {
  /** A bit mask: read 1, write 2, create 4, delete 8, admin 16. */
  perms: number;
  id: Id;
}

export const ACL: RecordType<ACL> = {
  name: 'ACL',
  fields: [
    { name: 'perms', type: 'int' },
    { name: 'id', type: { record: () => Id } },
  ],
  write(archive, record) {
    archive.writeInt(record.perms);
    Id.write(archive, record.id);
  },
  read(archive) {
    return {
      perms: archive.readInt(),
      id: Id.read(archive),
    };
  },
};

/**
 * A znode's metadata, as returned to clients.
 *
 * @apache data.Stat
 */
export interface Stat {
  /** The zxid of the transaction that created the znode. */
  czxid: Zxid;
  /** The zxid of the transaction that last set its data. */
  mzxid: Zxid;
  /** The creation time, in milliseconds since the Unix epoch. */
  ctime: number;
  /** The time its data was last set, in milliseconds since the Unix epoch. */
  mtime: number;
  /** The number of changes to its data. */
  version: number;
  /** The number of child creations and deletions. */
  cversion: number;
  /** The number of changes to its ACL. */
  aversion: number;
  /** The ID of the owning session if the znode is ephemeral; otherwise 0. */
  ephemeralOwner: SessionId;
  /** The length of its data in bytes; 0 if it has none. */
  dataLength: number;
  numChildren: number;
  /** The zxid of the transaction that last created or deleted a child. */
  pzxid: Zxid;
}

export const Stat: RecordType<Stat> = {
  name: 'Stat',
  fields: [
    { name: 'czxid', type: 'long' },
    { name: 'mzxid', type: 'long' },
    { name: 'ctime', type: 'long' },
    { name: 'mtime', type: 'long' },
    { name: 'version', type: 'int' },
    { name: 'cversion', type: 'int' },
    { name: 'aversion', type: 'int' },
    { name: 'ephemeralOwner', type: 'long' },
    { name: 'dataLength', type: 'int' },
    { name: 'numChildren', type: 'int' },
    { name: 'pzxid', type: 'long' },
  ],
  write(archive, record) {
    archive.writeLong(record.czxid);
    archive.writeLong(record.mzxid);
    archive.writeLongNumber(record.ctime);
    archive.writeLongNumber(record.mtime);
    archive.writeInt(record.version);
    archive.writeInt(record.cversion);
    archive.writeInt(record.aversion);
    archive.writeLong(record.ephemeralOwner);
    archive.writeInt(record.dataLength);
    archive.writeInt(record.numChildren);
    archive.writeLong(record.pzxid);
  },
  read(archive) {
    return {
      czxid: archive.readLong() as Zxid,
      mzxid: archive.readLong() as Zxid,
      ctime: archive.readLongNumber(),
      mtime: archive.readLongNumber(),
      version: archive.readInt(),
      cversion: archive.readInt(),
      aversion: archive.readInt(),
      ephemeralOwner: archive.readLong() as SessionId,
      dataLength: archive.readInt(),
      numChildren: archive.readInt(),
      pzxid: archive.readLong() as Zxid,
    };
  },
};

/**
 * A znode's metadata as stored in memory and in snapshots. The remaining fields of Stat are derived.
 *
 * @apache data.StatPersisted
 */
export interface StatPersisted {
  czxid: Zxid;
  mzxid: Zxid;
  ctime: number;
  mtime: number;
  version: number;
  /** The number of child creations only. Clients see 2 * cversion - numChildren, which also counts deletions. */
  cversion: number;
  aversion: number;
  /** The ID of the owning session of an ephemeral znode. Container and TTL znodes store special markers here. */
  ephemeralOwner: SessionId;
  pzxid: Zxid;
}

export const StatPersisted: RecordType<StatPersisted> = {
  name: 'StatPersisted',
  fields: [
    { name: 'czxid', type: 'long' },
    { name: 'mzxid', type: 'long' },
    { name: 'ctime', type: 'long' },
    { name: 'mtime', type: 'long' },
    { name: 'version', type: 'int' },
    { name: 'cversion', type: 'int' },
    { name: 'aversion', type: 'int' },
    { name: 'ephemeralOwner', type: 'long' },
    { name: 'pzxid', type: 'long' },
  ],
  write(archive, record) {
    archive.writeLong(record.czxid);
    archive.writeLong(record.mzxid);
    archive.writeLongNumber(record.ctime);
    archive.writeLongNumber(record.mtime);
    archive.writeInt(record.version);
    archive.writeInt(record.cversion);
    archive.writeInt(record.aversion);
    archive.writeLong(record.ephemeralOwner);
    archive.writeLong(record.pzxid);
  },
  read(archive) {
    return {
      czxid: archive.readLong() as Zxid,
      mzxid: archive.readLong() as Zxid,
      ctime: archive.readLongNumber(),
      mtime: archive.readLongNumber(),
      version: archive.readInt(),
      cversion: archive.readInt(),
      aversion: archive.readInt(),
      ephemeralOwner: archive.readLong() as SessionId,
      pzxid: archive.readLong() as Zxid,
    };
  },
};

/**
 * One authenticated identity of a connection, as returned by whoAmI.
 *
 * @apache data.ClientInfo
 */
export interface ClientInfo {
  authScheme: string | null;
  /** The user name or the scheme's equivalent, such as an IP address. Never includes a password. */
  user: string | null;
}

export const ClientInfo: RecordType<ClientInfo> = {
  name: 'ClientInfo',
  fields: [
    { name: 'authScheme', type: 'ustring' },
    { name: 'user', type: 'ustring' },
  ],
  write(archive, record) {
    archive.writeString(record.authScheme);
    archive.writeString(record.user);
  },
  read(archive) {
    return {
      authScheme: archive.readString(),
      user: archive.readString(),
    };
  },
};
