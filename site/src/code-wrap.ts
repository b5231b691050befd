/** A chain of calls has no space at which to wrap, so a line of code may also wrap after a dot or an opening parenthesis. */
export const mayWrapBetween = (token: string, next: string | undefined): boolean =>
  /^[.(]$/.test(token) && next !== ')';
