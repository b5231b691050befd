/** Lists the types, methods and fields that a Java file declares. */
import { parser } from '@lezer/java';

export interface Declaration {
  /** Qualified by the enclosing types: `ClientCnxn.SendThread.run`. */
  readonly name: string;
  /** The one-based line of the name. */
  readonly line: number;
  readonly lastLine: number;
  readonly lengthChars: number;
}

/** The syntax nodes that declare a member. Constructors are left out, because they share the name of their class. */
const MEMBERS = new Set(['MethodDeclaration', 'VariableDeclarator', 'EnumConstant']);
const TYPES = new Set(['ClassDeclaration', 'InterfaceDeclaration', 'EnumDeclaration']);
/** These declare only parameters, local variables and anonymous classes. */
const LOCAL_SCOPES = new Set(['Block', 'ConstructorDeclaration']);

export function javaDeclarations(text: string): Declaration[] {
  const source = separateAngleBrackets(text);
  const declarations: Declaration[] = [];
  const enclosingTypes: string[] = [];
  parser.parse(source).iterate({
    enter({ name: kind, node, from, to }) {
      const definition = TYPES.has(kind) || MEMBERS.has(kind) ? node.getChild('Definition') : null;
      if (definition === null) return !LOCAL_SCOPES.has(kind);
      const name = source.slice(definition.from, definition.to);
      const line = source.slice(0, definition.from).split('\n').length;
      const lastLine = line + source.slice(definition.from, to).split('\n').length - 1;
      declarations.push({ name: [...enclosingTypes, name].join('.'), line, lastLine, lengthChars: to - from });
      if (TYPES.has(kind)) enclosingTypes.push(name);
      return TYPES.has(kind);
    },
    leave({ name: kind }) {
      if (TYPES.has(kind)) enclosingTypes.pop();
    },
  });
  return declarations;
}

/** The parser mistakes the `>>` of nested generics for a shift. A space separates the brackets without moving any line. */
const separateAngleBrackets = (source: string): string =>
  source.replace(/(?<=[\w\]?])>{2,}/g, (brackets) => [...brackets].join(' '));
