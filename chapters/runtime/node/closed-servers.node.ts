/**
 * Servers that this program has started and closed. Nobody but the program itself would start them again, so a client of
 * theirs is no reason to keep it running: tests end though they forget their clients.
 */

import type { Address } from '#00-introduction/world.js';
import { addressText } from '#runtime/network-error.js';

const closed = new Set<string>();

export const noteStarted = (server: Address): void => void closed.delete(nameOf(server));
export const noteClosed = (server: Address): void => void closed.add(nameOf(server));
export const isClosed = (server: Address): boolean => closed.has(nameOf(server));

const nameOf = ({ host, port }: Address): string =>
  addressText({ host: host === 'localhost' ? '127.0.0.1' : host, port });
