/** Adds a page for each lab on which a reader edits the starter, and grades and simulates it in the browser. */
import { readdirSync } from 'node:fs';
import { join } from 'node:path';
import type { Plugin } from '@docusaurus/types';
import { type LabManifest, labModuleOf } from '../../labs/runner/manifest';
import { routePath } from '../../scripts/site/address.node';
import { chapterUrl, labEditorUrl, labs, labUrl, project, zabSteps } from '../book';
import { readProjectFile } from '../project-file';
import type { LabProgram, Modules } from '../src/lab/runtime/library';
import { CAPSTONE } from '../src/routes/steps';
import { type ScenarioFlag, scenarioFlagOf } from './remark-simulations';

export interface LabData extends LabProgram {
  readonly starter: string;
  readonly reference: string;
  readonly taskHref: string;
  readonly chapterHref: string;
  /** The page of each of the manifest's `steps`. */
  readonly stepHrefs: readonly string[];
  readonly simulations: readonly { readonly scenario: string; readonly flag: ScenarioFlag | null }[];
}

export default function labEditor(): Plugin {
  return {
    name: 'zoowalk-lab-editor',
    async contentLoaded({ actions: { addRoute, createData } }) {
      for (const { folder } of labs) {
        const data = await createData(`${folder}.json`, JSON.stringify(await labData(folder)));
        const path = routePath(labEditorUrl(folder));
        addRoute({ path, component: '@site/src/lab/LabPage.tsx', modules: { data }, exact: true });
      }
    },
  };
}

export const manifestOf = async (folder: string): Promise<LabManifest> =>
  (await import(join(project, 'labs', folder, 'lab.ts'))).default;

export async function labData(folder: string): Promise<LabData> {
  const manifest = await manifestOf(folder);
  return {
    folder,
    manifest,
    directories: Object.fromEntries((manifest.dataDirectories ?? []).map((name) => [name, readDirectory(name)])),
    starter: readProjectFile(join('labs', folder, 'starter', manifest.file)),
    reference: readProjectFile(join('chapters', `${labModuleOf(folder, manifest)}.ts`)),
    taskHref: labUrl(folder),
    chapterHref: chapterUrl(folder),
    stepHrefs: folder === CAPSTONE ? zabSteps.map(({ href }) => href) : [],
    simulations: (manifest.simulations ?? []).map((scenario) => ({ scenario, flag: scenarioFlagOf(scenario) })),
  };
}

function readDirectory(directory: string): Modules {
  const files = readdirSync(join(project, 'chapters', directory), { withFileTypes: true }).filter((file) =>
    file.isFile(),
  );
  return Object.fromEntries(files.map(({ name }) => [name, readProjectFile(join('chapters', directory, name))]));
}
