/** The image that a shared link to this page shows, in static/. `npm run site -- images` draws it. */
export const previewOf = (url: string): string => `/img/previews/${url.slice(1).replaceAll('/', '-')}.png`;
