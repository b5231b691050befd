/** Type declarations for the parts of the search plugin and of lunr that we use. Neither ships any. */
declare module '@easyops-cn/docusaurus-search-local/dist/client/*';

declare module 'lunr' {
  type PipelineFunction = (token: unknown) => unknown;
  const trimmer: PipelineFunction;
  const stopWordFilter: PipelineFunction;

  class Builder {
    readonly pipeline: { add(...functions: PipelineFunction[]): void };
    metadataWhitelist: string[];
    ref(name: string): void;
    field(name: string): void;
    add(document: object): void;
    build(): unknown;
  }
}

declare module 'mark.js/src/lib/mark.js' {
  export default class Mark {
    mark(keywords: readonly string[], options: { readonly exclude: readonly string[] }): void;
  }
}
