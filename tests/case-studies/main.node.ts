/**
 * `npm run kafka` and `npm run dubbo`: run the real programs of chapter 24 on a Zoowalk ensemble. The first argument
 * names the program.
 *
 * Exit codes: 0 finished, 1 a program is missing or failed, 2 wrong usage.
 */
import { createInterface } from 'node:readline';
import { Command } from 'commander';
import { ProgressLine } from '#runtime/node/progress-line.node.js';
import { Deployment } from '#tests/case-studies/deployment.node.js';
import { runDubboStory } from '#tests/case-studies/dubbo-story.node.js';
import { runKafkaStory } from '#tests/case-studies/kafka-story.node.js';
import { Narrator } from '#tests/case-studies/narrator.js';
import { resolveJavaPeers } from '#tests/peers/maven.node.js';
import { exitOnInterrupt } from '#tests/processes/exit-on-interrupt.node.js';

const STORIES = {
  kafka: {
    run: runKafkaStory,
    summary: 'Starts three Kafka brokers on a Zoowalk ensemble, creates a topic, and kills the controller.',
    example: 'get /controller',
  },
  dubbo: {
    run: runDubboStory,
    summary: 'Starts two Dubbo providers and a consumer on a Zoowalk ensemble, and kills a provider.',
    example: 'ls -R /dubbo',
  },
} as const;

const application = process.argv[2] === 'dubbo' ? 'dubbo' : 'kafka';
const story = STORIES[application];
const options = new Command(`npm run ${application} --`)
  .description(
    `${story.summary} It shows the znodes and watches before and after.\n\n` +
      'It needs JDK 25 or later. On first use, Maven downloads about 45 MB into .peers/. ' +
      'All programs listen on loopback only, and their data is removed at the end.',
  )
  .option('--pause', 'wait for Enter before the kill and at the end, so that you can look around with npm run cli')
  .showHelpAfterError()
  .exitOverride((error) => process.exit(error.exitCode === 0 ? 0 : 2))
  .parse(process.argv.slice(3), { from: 'user' })
  .opts<{ pause?: true }>();

const progress = new ProgressLine();
try {
  resolveJavaPeers(application);
  exitOnInterrupt();
  process.once('exit', () => progress.clear());
  await run();
} catch (error) {
  progress.clear();
  console.error(`npm run ${application}: ${error instanceof Error ? error.message : String(error)}`);
  process.exit(1);
}
process.exit(0);

async function run(): Promise<void> {
  await using deployment = await Deployment.start(application, (description) => progress.show(description));
  const input = options.pause && createInterface({ input: process.stdin })[Symbol.asyncIterator]();
  await story.run(
    deployment,
    new Narrator(print, async (hint) => {
      if (!input) return;
      print(describePause(deployment, hint));
      await input.next();
    }),
  );
  if (!input) print(`\nTo look around while it runs: npm run ${application} -- --pause`);
}

function print(text: string): void {
  progress.clear();
  console.log(text);
}

function describePause({ ensemble, processes }: Deployment, hint: string): string {
  const running = processes.filter(({ isRunning, tap }) => isRunning && tap.sessionTimeoutsMs.size > 0);
  return `
Paused. The PIDs are ${running.map(({ name, pid }) => `${name} ${pid}`).join(', ')}.
In another terminal, try:

  npm run cli -- -server ${ensemble.members[0]?.connectString} ${story.example}

${hint}
Press Enter to continue, or Ctrl+C to stop everything.`;
}
