/**
 * Servers that this program has started and closed. Nobody but the program itself would start them again, so a client of
 * theirs is no reason to keep it running: tests end though they forget their clients.
 */

import type { Address } from '#00-introduction/world.js';
import { formatAddress } from '#runtime/network-error.js';

const closed = new Set<string>();

export const markServerStarted = (server: Address): void => void closed.delete(keyOf(server));
export const markServerClosed = (server: Address): void => void closed.add(keyOf(server));
export const isClosed = (server: Address): boolean => closed.has(keyOf(server));

const keyOf = ({ host, port }: Address): string =>
  formatAddress({ host: host === 'localhost' ? '127.0.0.1' : host, port });
