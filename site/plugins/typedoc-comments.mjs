/**
 * For typedoc, three rules of the house. The comment that a file begins with is about the file; typedoc asks for a tag to
 * believe that. And `@throws {DiskError} when …` names the class of an error; all of them become one list.
 * And what has no default is not `undefined` by default.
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
    // How an Error is made that has no constructor of its own is TypeScript's to say.
    for (const made of project.getReflectionsByKind(ReflectionKind.Constructor)) {
      const sources = made.signatures?.flatMap((signature) => signature.sources ?? []) ?? [];
      if (sources.some(({ fullFileName }) => fullFileName.includes('/node_modules/'))) project.removeReflection(made);
    }
  });
  app.converter.on(Converter.EVENT_CREATE_DECLARATION, (context, reflection) => {
    if (!reflection.kindOf(ReflectionKind.Module)) return;
    // What `import from 'zoowalk'` gives is called so.
    if (reflection.name === 'index.node') reflection.name = 'zoowalk';
    if (reflection.comment) return;
    const file =
      reflection.sources?.[0]?.fullFileName ??
      context.getSymbolFromReflection(reflection)?.declarations?.[0]?.getSourceFile().fileName;
    if (file === undefined) return;
    const head = headOf(readFileSync(file, 'utf8').replaceAll('\r\n', '\n'));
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

/** One list of all errors, each with its class. */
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

/** Null when the comment belongs to what follows it at once, and not to the file. */
function headOf(source) {
  const match = /^\/\*\*([\s\S]*?)\*\/\s*(?=import |export \* |export \{|export type \{|\/\/|\/\*\*)/.exec(source);
  return match?.[1]?.replace(/^\s*\*? ?/gm, '').trim() ?? null;
}
