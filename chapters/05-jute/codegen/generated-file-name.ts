/** Derives the name of a generated file from its source: `zookeeper/data.jute` becomes `data.ts`. */
export function generatedFileName(schemaPath: string): string {
  return `${baseName(schemaPath)}.ts`;
}

/** Returns the file name without its directory and the `.jute` extension. */
export function baseName(schemaPath: string): string {
  return schemaPath.slice(schemaPath.lastIndexOf('/') + 1).replace(/\.jute$/, '');
}
