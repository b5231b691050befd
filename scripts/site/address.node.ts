/** The address at which the site is published, from ZOOWALK_SITE_URL and ZOOWALK_SITE_BASE_URL. Empty means unset. */

/** The scheme and the host. */
export const siteUrl: string = process.env.ZOOWALK_SITE_URL || 'http://localhost:3000';

/** The base path. It begins and ends with a slash, whether or not the variable does. */
export const baseUrl: string = `/${process.env.ZOOWALK_SITE_BASE_URL ?? ''}/`.replace(/\/+/g, '/');

/** Prefixes a path such as `/glossary` with the base path. Docusaurus does this for links, but not for routes. */
export const routePath = (path: string): string => baseUrl + path.slice(1);

/** Whether this is the build that `npm run site` serves on the reader's own machine. */
export const isLocalBuild: boolean = process.env.ZOOWALK_SITE_LOCAL === '1';
