/** Lets a chain of calls wrap on a phone. It has no spaces, and would otherwise break in the middle of a name. */
import type { Props } from '@theme/CodeBlock/Line/Token';
import type { ReactNode } from 'react';

export default function Token({ line, token, children, ...props }: Props): ReactNode {
  const next = line.slice(line.indexOf(token) + 1).find(({ content }) => content !== '');
  return (
    <span {...props}>
      {children}
      {/^[.(]$/.test(token.content) && next?.content !== ')' && <wbr />}
    </span>
  );
}
