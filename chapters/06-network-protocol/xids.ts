/**
 * Reserved xids. A client numbers its requests 1, 2, 3 and so on, and each reply echoes that xid. These negative values
 * instead identify special kinds of packets.
 *
 * @apache ClientCnxn
 */
export const Xid = {
  notification: -1,
  ping: -2,
  auth: -4,
  setWatches: -8,
} as const;
