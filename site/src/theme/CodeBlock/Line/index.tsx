/** Wraps long code lines with a hanging indent, so that continuations are distinct from new lines. */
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

/** Aligns with a comment's text or a table's second column, and otherwise indents deeper than a nested block. */
function hangingIndent(line: string): number {
  const [comment] = /^\s*(\/\*\*|\*|\/\/) /.exec(line) ?? [];
  // This also matches the offset column of a hex dump.
  const [firstColumn] = /^(?:[\da-f]{8}: |\s*\S+(?: \S+)* {2,})(?=\S)/.exec(line) ?? [];
  if (comment !== undefined) return comment.length;
  if (firstColumn !== undefined && firstColumn.length <= MAX_COLUMN_WIDTH) return firstColumn.length;
  return line.search(/\S|$/) + 4;
}

/** A wider indent would leave no space for the text on a phone. */
const MAX_COLUMN_WIDTH = 16;
