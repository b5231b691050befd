/**
 * Adds Apache's Java source to the site, one file in data/ for each class. Without the source, the site shows links, unless
 * peers are required. A tour's mark whose lines are not there fails the build.
 */
import { join } from 'node:path';
import { javaDeclarations } from '../../scripts/apache-links/java-declarations';
import { definedUrls } from '../../scripts/apache-links/page-links';
import { APACHE_LINKS_FILE, allHandlers } from '../../simulator/player/handlers/handler-table';
import { peersAreRequired } from '../../tests/peers/peers.node';
import type { JavaFiles } from '../../traces/java-sources.node';
import { counterpartRows } from '../plugins/code-map';
import { extractSymbol, parseSource } from '../plugins/source-symbols';
import { readProjectFile } from '../project-file';
import { sourceUrl } from '../repository';
import {
  APACHE_INDEX,
  APACHE_LICENSE,
  type ApacheFile,
  type ApacheIndex,
  type Counterpart,
  HOW_TO_GET_JAVA,
  isJavaName,
  type JavaPlace,
  placeOfUrl,
} from '../src/components/apache/format';
import { writeData, writeFile } from './output';

export async function writeApacheSource(outDir: string): Promise<void> {
  // The site is CommonJS, and these are ES modules.
  const { pinnedSources } = await import('../../traces/java-sources.node.js');
  const { scenarioNames } = await import('../../traces/catalog.node.js');
  const { checkJavaMarks } = await import('../../traces/site-data.node.js');
  const { files, missing } = pinnedSources((activity) =>
    process.send ? process.send(activity) : console.log(activity),
  );
  const problems = scenarioNames().flatMap((name) => checkJavaMarks(name, files));
  if (problems.length > 0) throw new Error(`These marks are wrong:\n${problems.join('\n')}`);
  if (missing.length > 0) {
    const message = `The site has only links to the source of ${missing.map(({ name }) => name).join(' and ')}.`;
    if (peersAreRequired()) throw new Error(`${message}\n${HOW_TO_GET_JAVA}`);
    console.warn(`${message}\n${HOW_TO_GET_JAVA}`);
  }
  writeJavaFiles(outDir, files, missing.length === 0);
}

function writeJavaFiles(outDir: string, files: JavaFiles, isComplete: boolean): void {
  const rows = counterpartRows().filter(({ apache }) => isJavaName(apache));
  const places = new Map(rows.map(({ apache }) => [apache, findName(apache, files)]));
  const tags = rows.map(({ apache, href, ours }) => ({ label: ours, href, place: places.get(apache) ?? null }));
  const handlers = handlerLinks();
  for (const [path, text] of files) {
    const inFile = (links: readonly PlacedLink[]): Counterpart[] =>
      withRanges(
        links.filter(({ place }) => place?.path === path),
        text,
      );
    writeData(outDir, `apache/${path}`, {
      text,
      counterparts: inFile(tags),
      handlers: inFile(handlers),
    } satisfies ApacheFile);
  }
  const index: ApacheIndex = { isComplete, paths: [...files.keys()], names: Object.fromEntries(places) };
  writeData(outDir, APACHE_INDEX, index);
  // Zoowalk has the same license, and ZooKeeper's jars do not contain it.
  writeFile(join(outDir, APACHE_LICENSE), readProjectFile('LICENSE'));
}

interface PlacedLink extends Omit<Counterpart, 'ranges'> {
  readonly place: JavaPlace | null;
}

function handlerLinks(): PlacedLink[] {
  const urls = definedUrls(readProjectFile(APACHE_LINKS_FILE));
  return allHandlers.map(({ path, symbol, apache }) => ({
    label: symbol,
    href: sourceUrl(path, extractSymbol(parseSource(path, readProjectFile(path)), symbol).fromLine),
    place: placeOfUrl(urls.get(apache ?? '') ?? ''),
  }));
}

function withRanges(links: readonly PlacedLink[], java: string): Counterpart[] {
  const members = links.length === 0 ? [] : javaDeclarations(java).filter(({ name }) => name.includes('.'));
  return links.map(({ label, href, place }) => {
    const member = members.find(({ line }) => line === place?.line);
    const overloads = members.filter(({ name }) => name === member?.name);
    return { label, href, ranges: overloads.map(({ line, lastLine }) => [line, lastLine]) };
  });
}

/** @param name from an `@apache` tag, such as `server.quorum.Leader#propose` or `curator.LeaderLatch` */
export function findName(name: string, files: JavaFiles): JavaPlace | null {
  const words = name.split(/[.#]/);
  const classAt = words.findIndex((word) => /^[A-Z]/.test(word));
  const root = words[0] === 'curator' ? 'org/apache/curator/' : 'org/apache/';
  const named = [...files.keys()].filter((path) => path.startsWith(root) && path.endsWith(`/${words[classAt]}.java`));
  const suffix = `/${words.slice(0, classAt + 1).join('/')}.java`;
  const path = named.find((each) => each === `org/apache/zookeeper${suffix}`) ?? named[0];
  if (path === undefined) return null;
  const text = files.get(path) ?? '';
  const member = words.slice(classAt).join('.');
  // Parsing is slow, and most names are those of a file's own class.
  const declarations = member.includes('.') ? javaDeclarations(text).filter((each) => each.name === member) : [];
  const [longest] = declarations.sort((a, b) => b.lengthChars - a.lengthChars);
  return { path, line: longest?.line ?? text.split('\n').findIndex((line) => TOP_LEVEL_TYPE.test(line)) + 1 };
}

const TOP_LEVEL_TYPE = /^\s*(\w+ )*(class|interface|enum) /;
