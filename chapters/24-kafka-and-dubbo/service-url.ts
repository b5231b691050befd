/**
 * A service as Dubbo writes it down: all that callers need to know is in one URL, and the URL is the name of a node.
 *
 *     dubbo://w1:20880/shop.Payout?application=payout&methods=pay
 *     /dubbo/shop.Payout/providers/dubbo%3A%2F%2Fw1%3A20880%2Fshop.Payout%3Fapplication%3Dpayout%26methods%3Dpay
 *
 * @apache dubbo.common.URL, dubbo.registry.zookeeper.ZookeeperRegistry.toUrlPath
 */
import { InvalidArgumentError } from '#10-client-cnxn/client-errors.js';

/** What is listed of each service: who offers it, who calls it, and what administrators have changed about it. */
export type Category = 'providers' | 'consumers' | 'configurators' | 'routers';

export const categoryPath = (root: string, url: string, category: Category): string =>
  `${root}/${urlEncode(serviceInterfaceOf(url))}/${category}`;

/** @returns the interface that a URL is about */
function serviceInterfaceOf(url: string): string {
  const { hostname, pathname } = URL.canParse(url) ? new URL(url) : { hostname: '', pathname: '' };
  if (hostname !== '' && pathname.length > 1) return pathname.slice(1);
  throw new InvalidArgumentError(
    `a service is a URL such as dubbo://host:20880/shop.Payout, not ${JSON.stringify(url)}`,
  );
}

/** In the form of Java's URLEncoder, since a node that is called otherwise is another node. */
export const urlEncode = (text: string): string =>
  encodeURIComponent(text)
    .replaceAll('%20', '+')
    .replaceAll(/[!'()~]/g, (character) => `%${character.charCodeAt(0).toString(16).toUpperCase()}`);

/** @returns null when the name of the node is no encoded URL */
export function urlDecode(name: string): string | null {
  try {
    return decodeURIComponent(name.replaceAll('+', ' '));
  } catch {
    return null;
  }
}
