/**
 * Drawing the diagrams takes a third of the book's build. So `npm run site` draws only the evening's with the book. A later step
 * writes the others into one data file for each page (generate/downloads.ts).
 */
import { isLocalBuild } from '../../../scripts/site/address.node';
import { eveningPage } from '../../book';
import { renderDiagram } from './render';

const DIAGRAM = /^```mermaid\n(.*?)\n```$/gms;

/** The sources, in order. This searches the text, which is much faster than parsing it, but misses an indented fence. */
export const diagramsIn = (text: string): string[] => Array.from(text.matchAll(DIAGRAM), ([, source = '']) => source);

/** The name of the data file with a page's diagrams, or null if they are part of the page. */
export const deferredFileOf = (page: string): string | null =>
  isLocalBuild && page !== eveningPage ? `diagrams/${page}` : null;

export const renderDiagramsIn = (text: string): Promise<string[]> =>
  Promise.all(diagramsIn(text).map((source, index) => renderDiagram(source, index + 1)));
