/** The format in which the build (generate/lab-compiler.ts) delivers the TypeScript compiler to a worker. */

/** Text by absolute path. The project and the compiler's `lib.*.d.ts` files are both at the root. */
export type SourceFiles = Readonly<Record<string, string>>;

/** Several megabytes. */
export interface CompilerBundle {
  /** `main.ts` and the compiler, as one CommonJS module. */
  readonly code: string;
  readonly files: SourceFiles;
}
