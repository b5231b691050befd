/** What the load generator is asked to do, and what it measures. */

export interface Load {
  readonly sessions: number;
  /** The number of requests that each session keeps in flight. With a `rate`, it is only an upper bound. */
  readonly outstanding: number;
  /** Requests per second over all sessions, which makes the load an open loop. */
  readonly rate?: number | undefined;
}

export interface LoadPlan extends Load {
  readonly workload: string;
  /** Sessions are distributed round-robin over these ports. */
  readonly ports: readonly number[];
  /** The CA certificate that signed the servers' certificates, in PEM format. If absent, TLS is not used. */
  readonly caCert?: string | undefined;
  /** How long the load runs before recording starts. */
  readonly warmUpMs: number;
  readonly measuredMs: number;
}

export interface LoadResult {
  readonly seconds: number;
  readonly operations: number;
  readonly opsPerSecond: number;
  readonly p50Us: number;
  readonly p90Us: number;
  readonly p99Us: number;
  readonly p999Us: number;
  readonly maxUs: number;
  /** Error replies over the whole run, counted by error name. Any error fails the run. */
  readonly errors: Readonly<Record<string, number>>;
  /** CPU seconds per second; 1 means one fully busy core. */
  readonly generatorCores: number;
  /** Null if /proc is unavailable. */
  readonly serverCores: number | null;
  /** The part of `serverCores` that a JVM spent on compiling. */
  readonly compilerCores: number | null;
  readonly serverRssBytes: number | null;
}

/** A JVM never quite stops compiling, so it counts as warm below this share of its CPU time. */
const WARM_COMPILER_SHARE = 0.05;

export const isCompiling = (compilerCpu: number, totalCpu: number): boolean =>
  compilerCpu > WARM_COMPILER_SHARE * totalCpu;

/** Below 1, because a short pause at the end of a run moves a few replies past it. */
const SUSTAINED_FRACTION = 0.98;

/** Whether the server kept up with an open loop at this rate. */
export const isSustained = ({ opsPerSecond }: LoadResult, rate: number): boolean =>
  opsPerSecond >= SUSTAINED_FRACTION * rate;

/** `10:16` is ten sessions with 16 outstanding requests each. */
export const formatLoad = (load: Load): string => `${load.sessions}:${load.outstanding}`;

/** @throws {RangeError} unless `text` has the form `sessions:outstanding`, with both from 1 to 10,000 */
export function parseLoad(text: string): Load {
  const [, sessions, outstanding] = /^(\d{1,5}):(\d{1,5})$/.exec(text) ?? [];
  const load = { sessions: Number(sessions), outstanding: Number(outstanding) };
  for (const value of [load.sessions, load.outstanding]) {
    if (!(value >= 1 && value <= 10_000)) {
      throw new RangeError(
        `invalid load "${text}": expected sessions:outstanding, such as 10:16, each from 1 to 10000`,
      );
    }
  }
  return load;
}
