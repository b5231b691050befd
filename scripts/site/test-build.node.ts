/**
 * The build that the site's tests run on. It has a base path, as on GitHub Pages, so that a URL that omits the base
 * fails. It has its own directory, because `npm run serve` serves site/build from the root.
 */
import { fileURLToPath } from 'node:url';

export const TEST_BASE_URL: string = '/zoowalk/';

export const testBuildDirectory: string = fileURLToPath(new URL('../../site/build-test', import.meta.url));
