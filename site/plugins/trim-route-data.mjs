// @ts-check
/**
 * A bundler loader for two files that Docusaurus generates and that every page downloads. Each has an entry for each of
 * the site's pages, about two thousand, so it pays to remove what the browser never reads.
 */

/**
 * @this {{ resourcePath: string }}
 * @param {string} source
 * @returns {string}
 */
export default function trimRouteData(source) {
  return this.resourcePath.endsWith('registry.js') ? withoutModulePaths(source) : withoutDescriptions(source);
}

/**
 * An entry is `[load, path, module ID]`. Only server rendering uses the path.
 * @type {(registry: string) => string}
 */
const withoutModulePaths = (registry) =>
  registry.replace(/, "[^"]+", require\.resolveWeak/g, ', "", require.resolveWeak');

/**
 * Only `DocCard`, which the site does not use, shows the descriptions of other pages.
 * @type {(json: string) => string}
 */
function withoutDescriptions(json) {
  const props = JSON.parse(json);
  for (const doc of Object.values(props.version?.docs ?? {})) delete doc.description;
  return JSON.stringify(props);
}
