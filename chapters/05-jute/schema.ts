/**
 * The syntax tree of a parsed .jute file. The grammar is:
 *
 *     file    :=  (include "file" | module)+
 *     module  :=  module name.name… { record+ }
 *     record  :=  class Name { (type name ;)+ }
 *     type    :=  byte | boolean | int | long | float | double | ustring | buffer
 *              |  vector<type>  |  map<type, type>  |  [module.]Name
 *
 * The parser resolves names, so a record type points directly at its declaration and a schema never has dangling
 * references.
 */
import type { PrimitiveType } from '#04-serialization/record-type.js';
import type { Position } from '#05-jute/parsing/jute-error.js';

export interface Schema {
  readonly path: string;
  /** In source order, without duplicates. */
  readonly includes: readonly Schema[];
  readonly modules: readonly Module[];
}

export interface Module {
  /** The dotted name, such as `org.apache.zookeeper.data`. */
  readonly name: string;
  readonly comment: Comment;
  readonly records: readonly RecordDeclaration[];
}

export interface RecordDeclaration {
  readonly name: string;
  /** The name of its module. */
  readonly module: string;
  /** The file that declares the record. `position` is that of the record's name. */
  readonly path: string;
  readonly position: Position;
  readonly comment: Comment;
  /** Never empty. Fields are serialized in this order. */
  readonly fields: readonly FieldDeclaration[];
}

export interface FieldDeclaration {
  readonly name: string;
  /** The position of the field's name. */
  readonly position: Position;
  readonly type: Type;
  readonly comment: Comment;
}

export type Type =
  | { readonly kind: 'primitive'; readonly name: PrimitiveType }
  | { readonly kind: 'vector'; readonly element: Type }
  | { readonly kind: 'map'; readonly key: Type; readonly value: Type }
  | { readonly kind: 'record'; readonly record: RecordDeclaration };

/** The lines of a comment, without the comment delimiters. */
export type Comment = readonly string[];

/** Returns `module.Name`, which uniquely identifies a record. */
export function qualifiedName(record: { readonly module: string; readonly name: string }): string {
  return `${record.module}.${record.name}`;
}
