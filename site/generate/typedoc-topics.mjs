/**
 * A TypeDoc plugin that splits the package's API into one page per topic (api-topics.mjs), and replaces the package's
 * own page with an overview. Each topic becomes a module, so TypeDoc itself writes the links between the pages.
 */
import { Comment, Converter, DeclarationReflection, PageEvent, ReflectionKind } from 'typedoc';
import { apiGroups, apiTopics } from '../api-topics.mjs';

const PACKAGE = 'zoowalk';

/** Headings that label a part of a declaration. They would crowd the table of contents and the search results. */
const LABEL_HEADING =
  /^#{3,} (Apache|Call Signature|Deprecated|Examples?|Extended by|Extends|Get Signature|Implementation of|Implements|Inherited from|Overrides|Parameters|Remarks|Returns|See|Throws|Type Declaration|Type Parameters|Union Members)$/gm;
const MEMBER_GROUP_HEADING = /^### (Accessors|Constructors|Methods|Properties)\n\n/gm;

/** @param {import('../api-topics.mjs').Topic} topic */
const moduleName = ({ slug }) => `${PACKAGE}/${slug}`;

/** @param {import('typedoc').Application} app */
export function load(app) {
  app.converter.on(Converter.EVENT_RESOLVE_BEGIN, ({ project }) => moveExportsToTopics(project));
  // Signatures refer to the internal `ErrorCode` or `ACL`, which the package exports under the same name.
  app.converter.addUnknownSymbolResolver(({ moduleSource, symbolReference }) => {
    const name = symbolReference?.path?.[0]?.path ?? '';
    const topic = moduleSource === PACKAGE ? apiTopics.find(({ names }) => names?.includes(name)) : undefined;
    return topic && `${topic.slug}.md#${name.toLowerCase()}`;
  });
  app.renderer.on(PageEvent.END, (page) => {
    const topic = apiTopics.find((candidate) => moduleName(candidate) === page.model.name);
    if (topic !== undefined) {
      page.contents = withSimpleHeadings(page.contents ?? '', topic.title);
    } else if (page.model === moduleNamed(page.project, PACKAGE)) {
      page.contents = overview(page.project, app.renderer.router);
    }
  });
}

/**
 * Leaves the exports as level 2 headings and their members as level 3.
 * @param {string} markdown
 * @param {string} title
 */
function withSimpleHeadings(markdown, title) {
  return markdown
    .replace(/^# .*/, `# ${title}`)
    .replace(LABEL_HEADING, '**$1**')
    .replace(MEMBER_GROUP_HEADING, '')
    .replace(/^#(#{3,} )/gm, '$1');
}

/**
 * @param {import('typedoc').ProjectReflection} project
 * @param {string} name
 */
function moduleNamed(project, name) {
  return /** @type {DeclarationReflection} */ (project.getChildByName([name]));
}

/** @param {import('typedoc').ProjectReflection} project */
function moveExportsToTopics(project) {
  for (const topic of apiTopics) {
    const module = new DeclarationReflection(moduleName(topic), ReflectionKind.Module, project);
    module.comment = new Comment([{ kind: 'text', text: topic.about }]);
    project.registerReflection(module, undefined, undefined);
    project.addChild(module);
  }
  const entry = moduleNamed(project, PACKAGE);
  for (const declaration of [...(entry.children ?? [])]) {
    const module = moduleNamed(project, moduleName(topicOf(declaration)));
    entry.removeChild(declaration);
    declaration.parent = module;
    module.addChild(declaration);
  }
}

/** @param {DeclarationReflection} declaration */
function topicOf(declaration) {
  // An alias goes with the export that it renames.
  const target = declaration.isReference() ? declaration.getTargetReflectionDeep() : declaration;
  const file = (target.isDeclaration() && target.sources?.[0]?.fullFileName) || '';
  const topic =
    apiTopics.find(({ names }) => names?.includes(target.name)) ??
    apiTopics.find(({ files }) => files.some((prefix) => file.includes(`/chapters/${prefix}`)));
  if (topic === undefined) throw new Error(`add the export ${target.name} to a topic in site/api-topics.mjs`);
  return topic;
}

/**
 * @param {import('typedoc').ProjectReflection} project
 * @param {import('typedoc').Router} router
 */
function overview(project, router) {
  const entry = moduleNamed(project, PACKAGE);
  /** @type {(text: string, target: import('typedoc').Reflection) => string} */
  const link = (text, target) => `[${text}](${router.relativeUrl(entry, target)})`;
  const lines = [`# The ${PACKAGE} package`, '', Comment.combineDisplayParts(entry.comment?.summary)];
  for (const { title, topics } of apiGroups) {
    lines.push('', `## ${title}`);
    for (const topic of topics) {
      const module = moduleNamed(project, moduleName(topic));
      // A constant and its type can share a name.
      const declarations = (module.groups ?? [])
        .flatMap(({ children }) => children)
        .filter(({ name }, index, all) => all.findIndex((other) => other.name === name) === index);
      const links = declarations.map((declaration) => link(`\`${declaration.name}\``, declaration));
      lines.push('', `- **${link(topic.title, module)}.** ${topic.about}\\`, `  ${links.join(', ')}`);
    }
  }
  return `${lines.join('\n')}\n`;
}
