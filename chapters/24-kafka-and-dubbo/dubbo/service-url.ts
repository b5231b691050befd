/**
 * Dubbo's service URLs. One URL holds everything that a caller needs, and its encoded form is the name of a znode.
 *
 *     dubbo://w1:20880/shop.Payout?application=payout&methods=pay
 *     /dubbo/shop.Payout/providers/dubbo%3A%2F%2Fw1%3A20880%2Fshop.Payout%3Fapplication%3Dpayout%26methods%3Dpay
 *
 * @apache dubbo.common.URL, dubbo.registry.zookeeper.ZookeeperRegistry.toUrlPath
 */
import { InvalidArgumentError } from '#10-client-cnxn/client-errors.js';

/**
 * The lists kept for each service: its providers, its consumers, and the overrides and routing rules set by
 * administrators.
 */
export type Category = 'providers' | 'consumers' | 'configurators' | 'routers';

export const categoryPath = (root: string, url: string, category: Category): string =>
  `${root}/${urlEncode(serviceInterfaceOf(url))}/${category}`;

/** @returns the name of the service interface in `url` */
function serviceInterfaceOf(url: string): string {
  const { hostname, pathname } = URL.canParse(url) ? new URL(url) : { hostname: '', pathname: '' };
  if (hostname !== '' && pathname.length > 1) return pathname.slice(1);
  throw new InvalidArgumentError(
    `url must be a service URL such as dubbo://host:20880/shop.Payout, not ${JSON.stringify(url)}`,
  );
}

/** Matches Java's URLEncoder exactly, because any difference would produce a different node name. */
export const urlEncode = (text: string): string =>
  encodeURIComponent(text)
    .replaceAll('%20', '+')
    .replaceAll(/[!'()~]/g, (character) => `%${character.charCodeAt(0).toString(16).toUpperCase()}`);

/** @returns null if `name` is not validly encoded */
export function urlDecode(name: string): string | null {
  try {
    return decodeURIComponent(name.replaceAll('+', ' '));
  } catch {
    return null;
  }
}
