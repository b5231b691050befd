/**
 * Replaces Docusaurus's server renderer in the build of `npm run site` (see plugins/webpack.ts), so that every page starts empty
 * and the browser draws it. Prerendering serves search engines and slow networks, and takes a third of the build's time.
 */
const internal = {
  htmlAttributes: 'lang="en"',
  bodyAttributes: '',
  title: '<title>Zoowalk</title>',
  meta: '<meta name="viewport" content="width=device-width, initial-scale=1.0">',
  // The browser would ask for /favicon.ico before the page names its icon.
  link: '<link data-rh="true" rel="icon" href="data:,">',
};

export default async function render(): Promise<unknown> {
  return { html: '', collectedData: { metadata: { internal, public: {} }, anchors: [], links: [], modules: [] } };
}
