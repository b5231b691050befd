/**
 * The events that a simulation emits. The same seed always produces exactly the same sequence. Transcripts, diagrams
 * and checkers are built from it.
 */
import type { Buffer } from 'node:buffer';

export type SimulationEvent = { readonly atMs: number } & SimulationEventDetails;

/** Machines are identified by name, and connections by a simulation-wide number that starts at 1. */
export type SimulationEventDetails =
  | NetworkEvent
  | DiskEvent
  | MachineEvent
  | {
      readonly kind: 'log';
      readonly machine: string;
      readonly level: 'info' | 'warn' | 'error';
      readonly message: string;
      /** The name and message of the cause, without its stack trace; null if there is no cause. */
      readonly cause: string | null;
    };

export type NetworkEvent =
  | { readonly kind: 'listen' | 'bind-failure'; readonly machine: string; readonly port: number }
  /** `from` attempts to connect. It is followed by `open` or `refused`. */
  | ({ readonly kind: 'connect' | 'refused'; readonly port: number } & Link)
  /** `to` accepted the connection. */
  | ({ readonly kind: 'open'; readonly port: number } & Link)
  /** `from` wrote these bytes. */
  | ({ readonly kind: 'send'; readonly bytes: Buffer } & Link)
  /** `to` received these bytes. Chunk boundaries may differ from those of the writes. */
  | ({ readonly kind: 'data'; readonly bytes: Buffer } & Link)
  /** A machine sees a connection close. `error` is the error code, or null for an orderly close. */
  | { readonly kind: 'close'; readonly connection: number; readonly machine: string; readonly error: string | null }
  /** An injected fault reset the connection. */
  | ({ readonly kind: 'break' } & Link)
  /** Traffic from `from` to `to` is blocked or restored. */
  | { readonly kind: 'partition' | 'heal'; readonly from: string; readonly to: string };

interface Link {
  readonly connection: number;
  readonly from: string;
  readonly to: string;
}

export type DiskEvent =
  | {
      readonly kind: 'write';
      readonly machine: string;
      readonly path: string;
      readonly positionBytes: number;
      readonly sizeBytes: number;
    }
  | { readonly kind: 'truncate'; readonly machine: string; readonly path: string; readonly sizeBytes: number }
  /** A file or directory was fsynced. `error` is the error code if that failed. */
  | { readonly kind: 'sync'; readonly machine: string; readonly path: string; readonly error: string | null }
  /** Another operation failed because of a full disk or an injected fault. `error` is the error code. */
  | {
      readonly kind: 'fault';
      readonly machine: string;
      readonly path: string;
      readonly action: string;
      readonly error: string;
    }
  | { readonly kind: 'create' | 'remove' | 'make-directory'; readonly machine: string; readonly path: string }
  | { readonly kind: 'rename'; readonly machine: string; readonly path: string; readonly to: string };

export type MachineEvent =
  | { readonly kind: 'crash' | 'kill' | 'restart'; readonly machine: string }
  | { readonly kind: 'freeze'; readonly machine: string; readonly forMs: number }
  | { readonly kind: 'wall-clock'; readonly machine: string; readonly byMs: number };
