/**
 * The `RecordType` interface, which serializes and deserializes one kind of record. Records themselves are plain
 * objects. Chapter 05 generates both from the .jute files under a single name: the type `Stat` describes the object,
 * and the value `Stat` is its `RecordType`.
 */
import type { BinaryInputArchive, BinaryOutputArchive } from '#04-serialization/binary-archive.js';

export interface RecordType<T> {
  readonly name: string;
  /** The fields in wire order. Used to print records and to compute their `signature`. */
  readonly fields: readonly Field[];
  write(archive: BinaryOutputArchive, record: T): void;
  /** @throws {ArchiveError} if the input is truncated or contains an invalid length */
  read(archive: BinaryInputArchive): T;
}

export interface Field {
  readonly name: string;
  readonly type: FieldType;
}

export type FieldType =
  | PrimitiveType
  | { readonly vector: FieldType }
  | { readonly map: readonly [FieldType, FieldType] }
  | { readonly record: () => RecordType<unknown> };

export type PrimitiveType = 'byte' | 'boolean' | 'int' | 'long' | 'float' | 'double' | 'ustring' | 'buffer';
