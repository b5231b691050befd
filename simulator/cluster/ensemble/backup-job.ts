/**
 * An operator's script that downloads backups from random servers, and may restore them, through the admin commands.
 *
 * - `a-backup-needs-no-log`: it is not fuzzy.
 * - `admin-commands-throw-no-exceptions`, except for the errors of a disk or of a server that has stopped.
 */
import { Buffer } from 'node:buffer';
import { DiskError, type DiskFile } from '#00-introduction/world.js';
import type { ZooKeeperServer } from '#07-standalone-startup/zookeeper-server.js';
import { parseSnapshotName } from '#20-data-files/file-names.js';
import { type AdminCommand, type AdminRequest, runCommand } from '#26-monitoring/admin/admin-command.js';
import { snapshotCommands } from '#26-monitoring/admin/snapshot-commands.js';
import { DataFiles } from '#32-storage/database/data-files.js';
import type { ReportViolation } from '#simulator/checkers/zab-checker.js';
import { skewedMs } from '#simulator/cluster/ensemble/ensemble-fault.js';
import type { SimulatedEnsemble } from '#simulator/cluster/ensemble/simulated-ensemble.js';
import type { ServerProcess, SimulatedMember } from '#simulator/cluster/ensemble/simulated-member.js';
import type { SeededRandom } from '#simulator/world/seeded-random.js';

const MAX_PAUSE_MS = 1200;

export class BackupJob {
  /** The number of commands that have succeeded. */
  readonly counts = { snapshot: 0, restore: 0 };
  private readonly zoo: SimulatedEnsemble;
  private readonly random: SeededRandom;
  private readonly restoreProbability: number;
  private readonly fail: ReportViolation;
  private readonly backups: Buffer[] = [];
  private readonly commands = new WeakMap<ServerProcess, readonly AdminCommand[]>();

  constructor(zoo: SimulatedEnsemble, restores: boolean, fail: ReportViolation) {
    this.zoo = zoo;
    this.random = zoo.simulation.random.fork('backup job');
    this.restoreProbability = restores ? 1 / 4 : 0;
    this.fail = fail;
  }

  /** It does not wait for a command, so commands overlap, and a crash does not hold it up. */
  runUntil(endMs: number): void {
    const { zoo, random } = this;
    if (zoo.simulation.nowMs >= endMs) return;
    const isRestore = this.backups.length > 0 && random.withProbability(this.restoreProbability);
    const member = random.pick([zoo.leader ?? zoo.member(1), random.pick(zoo.members)]);
    const { process } = member;
    this.send(member, isRestore ? random.pick(this.backups) : null).catch((error: Error) => {
      if (
        !(error instanceof DiskError) &&
        member.process === process &&
        !/server (has stopped|is not)/.test(`${error}`)
      )
        this.fail('admin-commands-throw-no-exceptions', `server ${member.id}: ${error}`);
    });
    zoo.simulation.schedule(skewedMs(random, MAX_PAUSE_MS), () => this.runUntil(endMs));
  }

  /** @param upload the backup to restore; null takes one */
  private async send({ process, server, isStarted }: SimulatedMember, upload: Buffer | null): Promise<void> {
    if (!process || !server || !isStarted) return;
    const commands = this.commands.get(process) ?? snapshotCommands(server.config, server.world.clock, process);
    this.commands.set(process, commands);
    const name = upload ? 'restore' : 'snapshot';
    const { error, file } = await runCommand(commands, name, server, createRequest(upload));
    if (!error) this.counts[name]++;
    if (file) this.download(server, file);
  }

  private download({ world, database }: ZooKeeperServer, file: DiskFile): void {
    const bytes = Buffer.alloc(file.sizeBytes());
    file.read(bytes, 0);
    file.close();
    this.backups.push(bytes);
    const files = new DataFiles(world.disk, world.log, database.settings);
    const name = parseSnapshotName(file.path.slice(file.path.lastIndexOf('/') + 1));
    const isIntact = this.zoo.members.every(({ machine }) => machine.disk.rottenFiles.length === 0);
    const digest = name && isIntact ? files.load(name).digest : null;
    if (name && digest && digest.zxid > name.zxid) this.fail('a-backup-needs-no-log', `${file.path} is fuzzy`);
  }
}

const createRequest = (upload: Buffer | null): AdminRequest => ({
  method: upload ? 'POST' : 'GET',
  parameters: new URLSearchParams(),
  authorization: 'digest root:secret',
  host: 'backup',
  isLocal: false,
  certificate: null,
  body: (async function* () {
    if (upload) yield upload;
  })(),
});
