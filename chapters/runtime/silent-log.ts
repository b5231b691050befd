import type { Log } from '#00-introduction/world.js';

/** Discards every message. */
export const SILENT_LOG: Log = { info() {}, warn() {}, error() {} };
