/** A frame of a Java stack, and its place in Apache's repositories. */
import { formatUrl, PROJECTS, type Project } from '../scripts/apache-links/projects.js';

export interface JavaFrame {
  /** The binary name: `org.apache.zookeeper.ClientCnxn$SendThread`. */
  readonly className: string;
  readonly method: string;
  readonly line: number;
}

/** The version of each project that ran, by its name in `PROJECTS`. */
export type Versions = Readonly<Record<string, string>>;

/** A folder of a project's repository, and a jar of its release. */
export interface Module {
  readonly project: Project;
  readonly name: string;
  readonly classNames: RegExp;
}

const [ZOOKEEPER, CURATOR] = PROJECTS as readonly [Project, Project];

/** The first match counts. */
export const MODULES: readonly Module[] = [
  { project: ZOOKEEPER, name: 'zookeeper-jute', classNames: /^org\.apache\.jute\./ },
  { project: ZOOKEEPER, name: 'zookeeper-server', classNames: /^org\.apache\.zookeeper\./ },
  { project: CURATOR, name: 'curator-x-discovery', classNames: /^org\.apache\.curator\.x\.discovery\./ },
  { project: CURATOR, name: 'curator-recipes', classNames: /^org\.apache\.curator\.framework\.recipes\./ },
  { project: CURATOR, name: 'curator-framework', classNames: /^org\.apache\.curator\.framework\./ },
  { project: CURATOR, name: 'curator-client', classNames: /^org\.apache\.curator\./ },
];

/** Jute generates the records, so the repository has no source for them. */
const GENERATED = /^org\.apache\.zookeeper\.(?:data|proto|txn)\.|\.(?:Quorum(?:Auth)?Packet|LearnerInfo|FileHeader)$/;

/** @param text `org.apache.zookeeper.server.quorum.Leader.propose:1293` */
export function parseFrame(text: string): JavaFrame {
  const [, className = '', method = '', line] = /^(.+)\.([^.]+):(-?\d+)$/.exec(text) ?? [];
  if (line === undefined) throw new Error(`"${text}" is not a Java frame`);
  return { className, method, line: Number(line) };
}

/** Without the package: `ClientCnxn.SendThread.run`. */
export function frameName({ className, method }: JavaFrame): string {
  return `${className.slice(className.lastIndexOf('.') + 1).replaceAll('$', '.')}.${method}`;
}

/** The path in a sources jar. */
export const sourcePath = ({ className }: JavaFrame): string =>
  `${className.replace(/\$.*/, '').replaceAll('.', '/')}.java`;

/** @returns null if no repository has the class's source */
export function moduleOf(className: string): Module | null {
  return GENERATED.test(className) ? null : (MODULES.find(({ classNames }) => classNames.test(className)) ?? null);
}

/** @returns the line at the tag of the version that ran; null if no repository has it */
export function frameUrl(frame: JavaFrame, versions: Versions): string | null {
  const module = moduleOf(frame.className);
  if (module === null) return null;
  const { project } = module;
  const tag = project.tag.replace(project.version, versions[project.name] ?? project.version);
  return formatUrl({
    project: { ...project, tag },
    path: `${module.name}/src/main/java/${sourcePath(frame)}`,
    line: frame.line,
  });
}
