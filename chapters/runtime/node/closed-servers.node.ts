/**
 * Tracks the servers that this process has started and then closed. Only the process itself could restart them, so a
 * client that is trying to reconnect to one should not keep it alive. This lets a test exit even if it forgot to close
 * a client.
 */

import type { Address } from '#00-introduction/world.js';
import { formatAddress } from '#runtime/network-error.js';

const closed = new Set<string>();

export const markServerStarted = (server: Address): void => void closed.delete(keyOf(server));
export const markServerClosed = (server: Address): void => void closed.add(keyOf(server));
export const isClosed = (server: Address): boolean => closed.has(keyOf(server));

const keyOf = ({ host, port }: Address): string =>
  formatAddress({ host: host === 'localhost' ? '127.0.0.1' : host, port });
