/** The aliases through which the site imports its own files, as a webpack configuration for dependency-cruiser. */
const { resolve } = require('node:path');

// Not all of @theme: a component there imports its Props from Docusaurus under its own name, which would look like a cycle.
const alias = { '@site': resolve('site'), '@theme/MDXComponents': resolve('site/src/theme/MDXComponents.tsx') };

module.exports = { resolve: { alias } };
