/**
 * A TypeDoc plugin for this project's comment conventions. A file's leading comment documents the module, without the
 * tag that TypeDoc normally requires. `@throws {DiskError} when …` tags are merged into one list. Parameters without a
 * default do not show `undefined` as their default.
 */
import { readFileSync } from 'node:fs';
import { Comment, CommentTag, Converter, PageEvent, ReflectionKind } from 'typedoc';

/** @param {import('typedoc').Application} app */
export function load(app) {
  app.renderer.on(PageEvent.END, (page) => {
    page.contents = page.contents?.replaceAll(' | `undefined` |', ' | |');
  });
  app.converter.on(Converter.EVENT_RESOLVE_BEGIN, ({ project }) => {
    for (const { comment } of project.getReflectionsByKind(ReflectionKind.All)) {
      if (comment) listErrors(comment);
    }
    // `...extra: []` exists only to reject further arguments.
    for (const parameter of project.getReflectionsByKind(ReflectionKind.Parameter)) {
      if (parameter.flags.isRest && String(parameter.type) === '[]') project.removeReflection(parameter);
    }
    // Hide the constructors that error classes inherit from TypeScript's standard library.
    for (const made of project.getReflectionsByKind(ReflectionKind.Constructor)) {
      const sources = made.signatures?.flatMap((signature) => signature.sources ?? []) ?? [];
      if (sources.some(({ fullFileName }) => fullFileName.includes('/node_modules/'))) project.removeReflection(made);
    }
  });
  app.converter.on(Converter.EVENT_CREATE_DECLARATION, (context, reflection) => {
    if (!reflection.kindOf(ReflectionKind.Module)) return;
    // Name the entry module as users import it.
    if (reflection.name === 'index.node') reflection.name = 'zoowalk';
    if (reflection.comment) return;
    const file =
      reflection.sources?.[0]?.fullFileName ??
      context.getSymbolFromReflection(reflection)?.declarations?.[0]?.getSourceFile().fileName;
    if (file === undefined) return;
    const head = headerCommentOf(readFileSync(file, 'utf8').replaceAll('\r\n', '\n'));
    if (head === null) return;
    const [text = '', ...tags] = head.split(/^(?=@)/m);
    reflection.comment = new Comment(
      [{ kind: 'text', text: text.trim() }],
      tags.map((tag) => {
        const [name = ''] = tag.split(/\s/);
        return new CommentTag(/** @type {`@${string}`} */ (name), [
          { kind: 'text', text: tag.slice(name.length).trim() },
        ]);
      }),
    );
  });
}

/** Merges all `@throws` tags into one list of error classes. */
function listErrors(comment) {
  const [first, ...others] = comment.blockTags.filter(({ tag }) => tag === '@throws');
  if (first === undefined) return;
  first.content = [first, ...others].flatMap(({ typeAnnotation = '', content }) => [
    { kind: 'text', text: `\n- ` },
    { kind: 'code', text: typeAnnotation.replace(/^\{(.*)\}$/, '`$1`') },
    { kind: 'text', text: ' ' },
    ...content,
  ]);
  comment.blockTags = comment.blockTags.filter((tag) => !others.includes(tag));
}

/** Returns null if the leading comment documents the first declaration rather than the file. */
function headerCommentOf(source) {
  const match = /^\/\*\*([\s\S]*?)\*\/\s*(?=import |export \* |export \{|export type \{|\/\/|\/\*\*)/.exec(source);
  return match?.[1]?.replace(/^\s*\*? ?/gm, '').trim() ?? null;
}
