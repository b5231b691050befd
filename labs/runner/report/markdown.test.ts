import { expect, test } from 'vitest';
import { renderMarkdown } from './markdown.js';
import { Theme } from './theme.js';

const createTheme = (hasColor: boolean) => new Theme({ width: 60, hasColor, hasUnicode: true });

const TEXT = `# Lab 11, solved

**One bucket for an interval.** A timer for each session would be set anew at each request,
see [chapter 11](../../index.mdx): the most frequent thing that a server does.

- \`Math.ceil(time / interval)\` is right everywhere but on the border. There the bucket
  may be one that was taken a moment ago.
- Short.

\`\`\`
npm run lab 11
\`\`\`

| key | value |
|---|---|
| a | ${'long '.repeat(20)}|
`;

test('text wraps to the terminal width, while lists, code and tables keep their structure', () => {
  expect(renderMarkdown(TEXT, createTheme(false)).join('\n')).toBe(`Lab 11, solved

One bucket for an interval. A timer for each session would
be set anew at each request, see chapter 11: the most
frequent thing that a server does.

- \`Math.ceil(time / interval)\` is right everywhere but on
  the border. There the bucket may be one that was taken a
  moment ago.
- Short.

    npm run lab 11

| key | value |
|---|---|
| a | ${'long '.repeat(20)}|`);
});

test('bold text stays bold across line breaks', () => {
  const long = `**${'word '.repeat(15).trim()}** end`;
  const lines = renderMarkdown(long, createTheme(true));
  expect(lines).toHaveLength(2);
  for (const line of lines) expect(line).toContain('\x1b[1m');
  expect(lines.join(' ')).not.toContain('**');
});

test('asterisks in a code span are not markup', () => {
  expect(renderMarkdown('At most `2 ** 32` IDs.', createTheme(true))).toEqual(['At most `2 ** 32` IDs.']);
});

test('nested and numbered lists keep their numbers and indentation', () => {
  const lines = ['3. Elect', '   - vote', '   - count', '4. Sync'];
  expect(renderMarkdown(lines.join('\n'), createTheme(false))).toEqual(lines);
});
