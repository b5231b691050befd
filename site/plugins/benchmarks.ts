/** Arranges the published benchmark results as the charts of the benchmarks page, and describes them in words. */
import { describeRun } from '../../bench/saved/format';
import { type LoadSetup, type Measurement, measurementsOf } from '../../bench/saved/measurements';
import { readPageRun } from '../../bench/saved/store.node';
import { isStandalone } from '../../bench/servers/topology';
import { project } from '../book';
import { type TestedFacts, testedFactsByChapter } from './tested-facts';

export interface BenchmarksData {
  /** The date, the machine and the versions, in complete sentences. */
  readonly runDescription: string;
  readonly charts: readonly Chart[];
  readonly coverage: readonly TestedFacts[];
}

export type SectionId = 'ensemble' | 'standalone' | 'rate' | Exclude<Measurement['kind'], 'load'>;

/** One workload on one kind of deployment, or one of the other benchmarks. */
export interface Chart {
  readonly section: SectionId;
  /** Null unless the chart shows a workload. */
  readonly title: string | null;
  readonly about: string | null;
  readonly rows: readonly ChartRow[];
  readonly commands: readonly string[];
}

export interface ChartRow extends Pick<Measurement, 'id' | 'metrics' | 'notes'> {
  readonly label: string;
  readonly isGeneratorBusy: boolean;
}

/** The title and the description of each workload in bench/workloads.ts, in the order of the page. */
const WORKLOADS: ReadonlyMap<string, readonly [string, string]> = new Map([
  ['get', ['Reads', 'Each request reads the 100-byte value of one of 100 znodes.']],
  ['set', ['Writes', 'Each request overwrites the 100-byte value of one of 100 znodes.']],
  ['mixed', ['Mixed reads and writes', 'Nine of ten requests read a 100-byte value, and the tenth overwrites one.']],
  ['get-large', ['Reads of large values', 'Each request reads the 100 KB value of one of ten znodes.']],
  ['set-large', ['Writes of large values', 'Each request overwrites the 100 KB value of one of ten znodes.']],
  ['latest', ['Up-to-date reads', 'Requests alternate between a sync and a read, so that no read is stale.']],
  ['create', ['Creating znodes', 'Each request creates a persistent znode with a 100-byte value.']],
  [
    'delete',
    [
      'Deleting znodes',
      'Each request deletes a znode that was created beforehand. A round ends when none is left, whatever its nominal duration.',
    ],
  ],
  ['multi', ['Transactions', 'Each request is a multi, which creates ten znodes atomically.']],
  ['exists', ['Existence checks', 'Each request reads the metadata of one of 100 znodes.']],
  ['children', ['Listing children', 'Each request lists the ten children of a znode.']],
  ['churn', ['Opening sessions', 'In one operation, a client connects, opens a session and closes it.']],
  ['ping', ['Pings', 'Each request is a ping, the cheapest request in the protocol.']],
]);

export function benchmarksData(): BenchmarksData {
  const run = readPageRun(project);
  return {
    runDescription: describeRun(run),
    charts: chartsOf(measurementsOf(run)),
    coverage: testedFactsByChapter(),
  };
}

export function chartsOf(all: readonly Measurement[]): Chart[] {
  const sorted = all.toSorted((a, b) => (a.setup && b.setup ? compareSetups(a.setup, b.setup) : order(a) - order(b)));
  const chartKey = (measurement: Measurement): string =>
    `${sectionOf(measurement)} ${measurement.setup ? titleOf(measurement.setup) : measurement.kind}`;
  return [...new Set(sorted.map(chartKey))].map((key) => {
    const measurements = sorted.filter((measurement) => chartKey(measurement) === key) as [
      Measurement,
      ...Measurement[],
    ];
    const [{ setup }] = measurements;
    return {
      section: sectionOf(measurements[0]),
      title: setup && titleOf(setup),
      about: (setup && WORKLOADS.get(setup.workload)?.[1]) ?? null,
      rows: measurements.map(rowOf),
      commands: [...new Set(measurements.map(({ command }) => command))],
    };
  });
}

function sectionOf({ kind, setup }: Measurement): SectionId {
  if (kind !== 'load') return kind;
  if (setup?.rate) return 'rate';
  return setup && isStandalone(setup.topology) ? 'standalone' : 'ensemble';
}

function rowOf({ id, name, setup, metrics, notes }: Measurement): ChartRow {
  const label = setup ? describeLoad(setup) : name;
  return { id, label, metrics, notes, isGeneratorBusy: setup?.isGeneratorBusy ?? false };
}

function titleOf({ workload, topology, isTls }: LoadSetup): string {
  const { voters, observers } = topology;
  const members =
    observers === 0 ? count(voters, 'server') : `${count(voters, 'voter')} and ${count(observers, 'observer')}`;
  const title = WORKLOADS.get(workload)?.[0] ?? workload;
  return `${title}${isStandalone(topology) ? '' : ` on ${members}`}${isTls ? ' over TLS' : ''}`;
}

function describeLoad({ load: { sessions, outstanding }, role, rate }: LoadSetup): string {
  const member = role === null ? '' : ` on ${{ leader: 'the', follower: 'a', observer: 'an' }[role]} ${role}`;
  if (rate !== null) return `${count(rate, 'request')} per second from ${count(sessions, 'client')}${member}`;
  return `${count(sessions, 'client')}${member}${sessions === 1 ? '' : ', each'} with ${count(outstanding, 'request')} in flight`;
}

/** Loads come before the other benchmarks. */
const order = ({ setup }: Measurement): number => Number(setup === null);

/** By workload, then from the smallest deployment to the largest, and from the lightest load to the heaviest. */
function compareSetups(a: LoadSetup, b: LoadSetup): number {
  const workloads = [...WORKLOADS.keys()];
  const ranks = ({ workload, topology, isTls, load, rate }: LoadSetup): number[] => [
    workloads.includes(workload) ? workloads.indexOf(workload) : workloads.length,
    topology.voters,
    topology.observers,
    Number(isTls),
    rate ?? 0,
    load.sessions * load.outstanding,
  ];
  const ofB = ranks(b);
  return ranks(a).reduce((result, rank, index) => result || rank - (ofB[index] as number), 0);
}

const count = (amount: number, noun: string): string =>
  `${amount.toLocaleString('en-US')} ${noun}${amount === 1 ? '' : 's'}`;
