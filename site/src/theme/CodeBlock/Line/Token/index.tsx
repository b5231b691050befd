/** Keeps a listing from breaking in the middle of a name on a phone. */
import { mayWrapBetween } from '@site/src/code-wrap';
import type { Props } from '@theme/CodeBlock/Line/Token';
import type { ReactNode } from 'react';

export default function Token({ line, token, children, ...props }: Props): ReactNode {
  const next = line.slice(line.indexOf(token) + 1).find(({ content }) => content !== '');
  return (
    <span {...props}>
      {children}
      {mayWrapBetween(token.content, next?.content) && <wbr />}
    </span>
  );
}
