/** Records a CPU profile of the process that runs the learner's file, under the lab's workload. */
import { existsSync, readdirSync, writeFileSync } from 'node:fs';
import { SourceMap, type SourceMapping } from 'node:module';
import { dirname, join, resolve } from 'node:path';
import { fileURLToPath, pathToFileURL } from 'node:url';
import { removeTree } from '#runtime/node/file-tree.node.js';
import { eventually } from '#tests/harness/eventually.node.js';
import { buildServer } from '../finale/build-server.node.js';
import { type Lab, readText, type Workspace } from '../project.node.js';
import { Contender } from './contender.node.js';
import { type CpuProfile, functionsOf } from './profile-report.js';
import type { LabWorkload } from './workloads.node.js';

/** The end of the URL of the learner's file in a profile. */
export const learnerUrlSuffix = ({ folder, manifest }: Lab): string => `/labs/${folder}/${manifest.file}`;

/**
 * @returns in an ensemble, the profile of the server that spent the most time in the learner's file
 * @throws {LabError} (as a rejection) if a server or a client fails
 */
export async function runProfile(
  workspace: Workspace,
  lab: Lab,
  workload: LabWorkload,
  seconds: number,
): Promise<CpuProfile> {
  using build = await buildServer(workspace, [lab]);
  const dir = dirname(build.profiler);
  const role = workload.isOnClient ? 'benchDriver' : 'program';
  // V8 would attribute a loop that on-stack replacement has optimized during the warm-up to the function's caller.
  const flags = ['--no-use-osr', '--import', pathToFileURL(build.profiler).href];
  const profiled = { ...build, [role]: [...flags, ...build[role]] };
  await using contender = await Contender.plan(profiled, profiled, workload.deployment, 'yours');
  const namesOf = (extension: string): string[] => readdirSync(dir).filter((name) => name.endsWith(extension));
  const waitForEach = (extension: string): Promise<void> =>
    eventually(
      `each process has a ${extension} file`,
      () => namesOf(extension).length === (workload.isOnClient ? 1 : contender.pids.length),
    );
  await contender.attempt(lab, 'profiling', async () => {
    await contender.start();
    if (!workload.isSingleShot) await workload.run(contender, (seconds * 1000) / 4);
    writeFileSync(join(dir, 'profiling'), '');
    await waitForEach('.started');
    await workload.run(contender, seconds * 1000);
    removeTree(join(dir, 'profiling'));
    await waitForEach('.cpuprofile');
  });
  const profiles = namesOf('.cpuprofile').map((name) =>
    withSourcePositions(JSON.parse(readText(join(dir, name))) as CpuProfile),
  );
  const shareOf = (profile: CpuProfile): number =>
    functionsOf(profile).find(({ url }) => url.endsWith(learnerUrlSuffix(lab)))?.selfShare ?? 0;
  return profiles.reduce((best, profile) => (shareOf(profile) > shareOf(best) ? profile : best));
}

/** The bundle is deleted after the run, so the profile must point into the sources. */
function withSourcePositions(profile: CpuProfile): CpuProfile {
  const maps = new Map<string, SourceMap>();
  const nodes = profile.nodes.map((node) => {
    const { url, functionName, lineNumber, columnNumber } = node.callFrame;
    const mapPath = url.startsWith('file:') ? `${fileURLToPath(url)}.map` : '';
    if (!maps.has(url) && existsSync(mapPath)) maps.set(url, new SourceMap(JSON.parse(readText(mapPath))));
    const entry: Partial<SourceMapping> = maps.get(url)?.findEntry(lineNumber, columnNumber) ?? {};
    if (entry.originalSource === undefined) return node;
    const callFrame = {
      ...node.callFrame,
      // The bundler numbers the names that several modules use.
      functionName: functionName.replace(/\$\d+$/, ''),
      url: pathToFileURL(resolve(dirname(mapPath), entry.originalSource)).href,
      lineNumber: entry.originalLine ?? 0,
      columnNumber: entry.originalColumn ?? 0,
    };
    return { ...node, callFrame, positionTicks: undefined };
  });
  return { ...profile, nodes };
}
