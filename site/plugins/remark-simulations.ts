/** Fails the build if a simulation panel names an unknown scenario, and marks the panels above a page's first section. */
import type { Root } from 'mdast';
import { visit } from 'unist-util-visit';
import type { VFile } from 'vfile';
import { projectPath } from '../book';
import { readProjectFile } from '../project-file';
import { memberNames, parseSource } from './source-symbols';

/** The scenario registries: standalone server, election, ensemble and small protocols. */
const REGISTRIES = {
  server: { path: 'simulator/player/server-scenarios.ts', symbol: 'scenarios' },
  election: {
    path: 'simulator/player/election-scenarios.ts',
    symbol: 'electionScenarios',
  },
  ensemble: { path: 'simulator/player/ensemble-scenarios.ts', symbol: 'ensembleScenarios' },
  parties: { path: 'simulator/player/protocol-scenarios.ts', symbol: 'protocolScenarios' },
};

/** The attributes of `<Simulation>` that select a registry other than the standalone server's. */
const FLAGS = ['election', 'ensemble', 'parties'] as const;
export type ScenarioFlag = (typeof FLAGS)[number];

/** @returns null for a scenario with a standalone server */
export function scenarioFlagOf(scenario: string): ScenarioFlag | null {
  if (scenarioNames('server').includes(scenario)) return null;
  const flag = FLAGS.find((kind) => scenarioNames(kind).includes(scenario));
  if (flag === undefined)
    throw new Error(`unknown scenario ${scenario}; the scenarios are listed in simulator/player/`);
  return flag;
}

/** The flag of every scenario. */
export function scenarioFlags(): Record<string, ScenarioFlag | null> {
  const names = (['server', ...FLAGS] as const).flatMap(scenarioNames);
  return Object.fromEntries(names.map((name) => [name, scenarioFlagOf(name)]));
}

export default function remarkSimulations() {
  return (tree: Root, page: VFile): void => {
    let isInSection = false;
    visit(tree, (node) => {
      if (node.type === 'heading' && node.depth > 1) isInSection = true;
      if (node.type !== 'mdxJsxFlowElement' || node.name !== 'Simulation') return;
      if (!isInSection) node.attributes.push({ type: 'mdxJsxAttribute', name: 'topLevel', value: null });
      const scenario = node.attributes.find((each) => 'name' in each && each.name === 'scenario')?.value;
      const has = (attribute: string): boolean =>
        node.attributes.some((each) => 'name' in each && each.name === attribute);
      const kind = FLAGS.find(has) ?? 'server';
      const names = scenarioNames(kind);
      if (typeof scenario === 'string' && names.includes(scenario)) return;
      const location = `${projectPath(page.path)}, line ${node.position?.start.line}`;
      throw new Error(`${location}: unknown scenario ${String(scenario)}; expected one of ${names.join(', ')}`);
    });
  };
}

const namesCache = new Map<keyof typeof REGISTRIES, readonly string[]>();

/** Parses the names from the source, because the scenarios themselves are loaded only in the browser. */
function scenarioNames(kind: keyof typeof REGISTRIES): readonly string[] {
  const { path, symbol } = REGISTRIES[kind];
  const names = namesCache.get(kind) ?? memberNames(parseSource(path, readProjectFile(path)), symbol);
  namesCache.set(kind, names);
  return names;
}
