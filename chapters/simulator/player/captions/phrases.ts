/** Building blocks of captions. */

const LIST = new Intl.ListFormat('en', { type: 'conjunction' });

/** `zoo1 and zoo2`, or `w1, w2, and w3`. */
export const listNames = (machines: readonly string[]): string => LIST.format([...new Set(machines)].map(displayName));

/** Election scenarios have only servers, so they are named by ID. */
export const displayName = (machine: string): string => machine.replace(/^zk(?=\d)/, 'server ');
