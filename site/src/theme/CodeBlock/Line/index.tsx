/** A line of code that is longer than its column goes on below, set in, so that one sees where the next line begins. */
import type { Props } from '@theme/CodeBlock/Line';
import Line from '@theme-original/CodeBlock/Line';
import type { CSSProperties, ReactNode } from 'react';

export default function HangingLine(props: Props): ReactNode {
  const indent = hangingIndent(props.line.map(({ content }) => content).join(''));
  const style = { '--hanging-indent': `${indent}ch` } as CSSProperties;
  return (
    <Line
      {...props}
      getLineProps={(input: Parameters<Props['getLineProps']>[0]) => {
        const lineProps = props.getLineProps(input);
        return { ...lineProps, style: { ...lineProps.style, ...style } };
      }}
    />
  );
}

/** Below the text of a comment, below the second column of a table, or else deeper than what a block contains. */
function hangingIndent(line: string): number {
  const [comment] = /^\s*(\/\*\*|\*|\/\/) /.exec(line) ?? [];
  // Or the address in a dump.
  const [firstColumn] = /^(?:[\da-f]{8}: |\s*\S+(?: \S+)* {2,})(?=\S)/.exec(line) ?? [];
  if (comment !== undefined) return comment.length;
  if (firstColumn !== undefined && firstColumn.length <= MAX_COLUMN_WIDTH) return firstColumn.length;
  return line.search(/\S|$/) + 4;
}

/** On a phone, what stands below a wider one would have no room. */
const MAX_COLUMN_WIDTH = 16;
