/** The program `zoowalk`. Each of its subcommands belongs to a chapter. */
import { Command, CommanderError } from 'commander';
import { isolateLookups } from '#00-introduction/dns/system-resolver.node.js';
import { ExitCode } from '#07-standalone-startup/exit-code.js';
import { serverCommand } from '#07-standalone-startup/server-command.node.js';
import { FULL_VERSION } from '#07-standalone-startup/version.js';
import { ensembleCommand } from '#08-cluster-startup/ensemble-command.node.js';
import { memberCommand } from '#08-cluster-startup/member-command.node.js';
import { cliCommand } from '#10-client-cnxn/cli-command.node.js';
import { filesCommand } from '#20-data-files/files-command.node.js';
import { purgeCommand } from '#27-log-purging/purge-command.node.js';

/**
 * @param args what follows `zoowalk`
 * @param version what `--version` prints
 */
export async function main(args: readonly string[], version: string): Promise<void> {
  isolateLookups();
  const program = new Command('zoowalk')
    .description('A ZooKeeper server, its client and its tools.')
    .version(version)
    .enablePositionalOptions()
    .exitOverride();
  const commands = [
    serverCommand(process.exit),
    ensembleCommand(process.exit),
    cliCommand(process.exit, FULL_VERSION),
    filesCommand(process.exit),
    purgeCommand(process.exit),
  ];
  const hidden = memberCommand(process.exit);
  for (const command of [...commands, hidden]) {
    program.addCommand(command.copyInheritedSettings(program), { hidden: command === hidden });
    for (const part of command.commands) part.copyInheritedSettings(program);
  }
  try {
    await program.parseAsync(args, { from: 'user' });
  } catch (error) {
    if (!(error instanceof CommanderError)) throw error;
    // It has said what is wrong, or printed the help that was asked for.
    process.exitCode = error.exitCode === 0 ? ExitCode.finished : ExitCode.invalidInvocation;
  }
}
