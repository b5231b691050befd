/** Syntax highlighting themes, with a few colors that all have enough contrast. */
import type { PrismTheme } from 'prism-react-renderer';

interface Palette {
  readonly foreground: string;
  readonly background: string;
  readonly comment: string;
  readonly keyword: string;
  readonly text: string;
  readonly number: string;
  readonly name: string;
  readonly type: string;
}

const createTheme = (palette: Palette): PrismTheme => ({
  plain: { color: palette.foreground, backgroundColor: palette.background },
  styles: [
    { types: ['comment', 'prolog', 'cdata'], style: { color: palette.comment, fontStyle: 'italic' } },
    { types: ['keyword', 'operator-word', 'tag'], style: { color: palette.keyword } },
    { types: ['string', 'char', 'regex', 'template-string', 'attr-value'], style: { color: palette.text } },
    { types: ['number', 'boolean', 'constant', 'symbol'], style: { color: palette.number } },
    { types: ['function', 'function-variable', 'method', 'attr-name', 'property'], style: { color: palette.name } },
    { types: ['class-name', 'builtin', 'maybe-class-name'], style: { color: palette.type } },
  ],
});

export const lightCodeTheme = createTheme({
  foreground: '#22262a',
  background: '#f8f6f0',
  comment: '#5f666c',
  keyword: '#8c2f5b',
  text: '#1a6b57',
  number: '#8a5300',
  name: '#2a5db0',
  type: '#5b4a9c',
});

export const darkCodeTheme = createTheme({
  foreground: '#dfe3e4',
  background: '#1b2024',
  comment: '#98a2a8',
  keyword: '#e59abf',
  text: '#72c7b0',
  number: '#e6b566',
  name: '#8ab4f3',
  type: '#b9abf0',
});
