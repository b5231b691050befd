/** Renders Markdown for a terminal: wraps text to its width and removes most of the markup. marked does the parsing. */
import { lexer, type MarkedToken, type Token, type Tokens } from 'marked';
import { type Theme, wrap } from './theme.js';

export function renderMarkdown(text: string, theme: Theme): string[] {
  return renderBlocks(lexer(text.trimEnd()), theme.terminal.width, theme);
}

function renderBlocks(tokens: readonly Token[], width: number, theme: Theme): string[] {
  return (tokens as readonly MarkedToken[]).flatMap((token) => {
    switch (token.type) {
      case 'space':
        return [''];
      case 'heading':
        return [theme.bold(renderInline(token.tokens, theme))];
      case 'paragraph':
      case 'text':
        return wrap(renderInline(token.tokens ?? [token], theme), width);
      case 'code':
        return token.text.split('\n').map((line) => `    ${line}`.trimEnd());
      case 'list':
        return token.items.flatMap((item, index) => [
          ...(token.loose && index > 0 ? [''] : []),
          ...renderItem(item, token.ordered ? `${Number(token.start) + index}. ` : '- ', width, theme),
        ]);
      default:
        return token.raw.trimEnd().split('\n');
    }
  });
}

/** Renders a list item with a hanging indent. */
function renderItem({ tokens }: Tokens.ListItem, marker: string, width: number, theme: Theme): string[] {
  const indent = ' '.repeat(marker.length);
  const lines = renderBlocks(tokens, width - marker.length, theme);
  return lines.map((line, index) => `${index === 0 ? marker : indent}${line}`.trimEnd());
}

function renderInline(tokens: readonly Token[], theme: Theme): string {
  const parts = (tokens as readonly MarkedToken[]).map((token) => {
    if (token.type === 'strong') return theme.bold(renderInline(token.tokens, theme));
    if (token.type === 'link') return renderInline(token.tokens, theme);
    return token.type === 'escape' ? token.text : token.raw.replace(/\s*\n\s*/g, ' ');
  });
  return parts.join('');
}
