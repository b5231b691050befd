/**
 * Tells a reader whose browser is older than the `browserslist` of package.json. Those are the versions that have both of
 * the newest features that the site needs. The script stands alone, because the others may not parse.
 */
export const oldBrowserScript = `if (!(window.AbortSignal && AbortSignal.any && Promise.withResolvers)) addEventListener('DOMContentLoaded', function () {
  document.body.insertAdjacentHTML('afterbegin', '<div class="alert alert--warning" role="alert">This browser is too old ' +
    'for parts of the simulations and labs, which need Safari or iOS 17.4, Chrome or Edge 119, or Firefox 124.</div>');
});`;
