/** What the build records in dist/zoowalk.js, so that a copy of that file needs no other file of the package. */

/** Defined by scripts/build.node.ts. */
declare const EXECUTABLE_VERSION: string | undefined;

/** The package's version if this code is running in the bundled executable. Null in the library and in the sources. */
export const executableVersion: string | null = typeof EXECUTABLE_VERSION === 'string' ? EXECUTABLE_VERSION : null;
