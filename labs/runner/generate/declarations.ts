/** Finds the parts of a lab's file by name, so that contracts and answers do not depend on its other lines. */
import ts from 'typescript';

export const parse = (path: string, text: string): ts.SourceFile =>
  ts.createSourceFile(path, text, ts.ScriptTarget.Latest, true);

/** The top-level declarations and the members of classes, by symbol. Of a function's overloads, the last one counts. */
export function declarationsOf(source: ts.SourceFile): Map<string, ts.Node> {
  const nodes = source.statements.flatMap((node): ts.Node[] =>
    ts.isClassDeclaration(node) ? [node, ...node.members] : [node],
  );
  return new Map(nodes.map((node) => [symbolOf(node), node] as const).filter(([symbol]) => symbol !== ''));
}

/** The qualified name: `ExpiryQueue.update`. It is empty for a statement that declares nothing. */
export function symbolOf(node: ts.Node): string {
  const declaration = ts.isVariableStatement(node)
    ? node.declarationList.declarations[0]
    : (node as ts.NamedDeclaration);
  const name = ts.isConstructorDeclaration(node) ? 'constructor' : declaration?.name?.getText();
  const owner = ts.isClassLike(node.parent) ? node.parent.name?.text : undefined;
  return [owner, name].filter((part) => part !== undefined).join('.');
}

/** The last one, because the file's header comment may precede it. */
export const docCommentOf = (node: ts.Node): ts.JSDoc | undefined =>
  ts.getJSDocCommentsAndTags(node).filter(ts.isJSDoc).at(-1);

/** The offsets of the lines that hold a declaration and its doc comment, and of the blank line before them. */
export function extentOf(node: ts.Node): { readonly start: number; readonly end: number } {
  const { text } = node.getSourceFile();
  const start = lineStart(text, docCommentOf(node)?.pos ?? node.getStart());
  return { start: text[start - 2] === '\n' ? start - 1 : start, end: lineEnd(text, node.end) };
}

/** The offset of the line that contains `position`. */
export const lineStart = (text: string, position: number): number => text.lastIndexOf('\n', position - 1) + 1;

/** The offset of the line after the one that contains `position`. */
export const lineEnd = (text: string, position: number): number => text.indexOf('\n', position) + 1;

/** All comments of a file, in source order. */
export function commentsOf(source: ts.SourceFile): ts.CommentRange[] {
  const comments = new Map<number, ts.CommentRange>();
  const visit = (node: ts.Node): void => {
    for (const child of node.getChildren()) if (!ts.isJSDoc(child)) visit(child);
    if (!ts.isToken(node)) return;
    const before = [
      ts.getTrailingCommentRanges(source.text, node.pos),
      ts.getLeadingCommentRanges(source.text, node.pos),
    ];
    for (const comment of before.flatMap((ranges) => ranges ?? [])) comments.set(comment.pos, comment);
  };
  visit(source);
  return [...comments.values()];
}

export const splice = (text: string, start: number, end: number, replacement = ''): string =>
  text.slice(0, start) + replacement + text.slice(end);
