import { javascript } from '@codemirror/lang-javascript';
import { syntaxHighlighting } from '@codemirror/language';
import { EditorView, keymap } from '@codemirror/view';
import { classHighlighter } from '@lezer/highlight';
import { basicSetup } from 'codemirror';
import {
  type CSSProperties,
  type ReactNode,
  type Ref,
  useEffect,
  useEffectEvent,
  useImperativeHandle,
  useRef,
} from 'react';
import styles from './editor.module.css';
import type { SavedFile } from './saved-file';
import { typeSupport } from './types/editor-extension';
import type { TypeClient } from './types/type-client';

export interface EditorHandle {
  /** Puts the cursor on a one-based line, and scrolls to it. */
  showLine(line: number): void;
  focus(): void;
}

interface Props {
  readonly label: string;
  readonly types: TypeClient;
  /** In a window that is wide enough, the font is sized so that the comments of this text do not wrap. */
  readonly starter: string;
  /** A change that does not come from the editor replaces the text, as one edit that can be undone. */
  readonly file: SavedFile;
  /** Called for Ctrl+Enter and Ctrl+S. */
  readonly onSubmit: () => void;
  readonly ref: Ref<EditorHandle>;
}

/** A CodeMirror editor for TypeScript. Tab moves the focus, so the editor does not trap the keyboard. */
export default function Editor({ label, types, starter, file, onSubmit, ref }: Props): ReactNode {
  const container = useRef<HTMLDivElement>(null);
  const view = useRef<EditorView | null>(null);
  const submit = useEffectEvent((): boolean => {
    onSubmit();
    return true;
  });

  useEffect(() => {
    const editor = new EditorView({
      parent: container.current ?? undefined,
      doc: file.state.text,
      extensions: [
        keymap.of(['Mod-Enter', 'Mod-s'].map((key) => ({ key, run: () => submit() }))),
        basicSetup,
        javascript({ typescript: true }),
        typeSupport(types),
        syntaxHighlighting(classHighlighter),
        EditorView.lineWrapping,
        EditorView.contentAttributes.of({ 'aria-label': label, tabindex: '0' }),
        EditorView.updateListener.of(({ docChanged, state }) => {
          if (docChanged && state.doc.toString() !== file.state.text) file.edit(state.doc.toString());
        }),
      ],
    });
    view.current = editor;
    // Not through React, which may render only after the next keystroke.
    const unsubscribe = file.subscribe(() => {
      const [{ doc, selection }, insert] = [editor.state, file.state.text];
      if (insert === doc.toString()) return;
      const anchor = Math.min(selection.main.head, insert.length);
      editor.dispatch({ changes: { from: 0, to: doc.length, insert }, selection: { anchor }, userEvent: 'replace' });
    });
    return () => {
      unsubscribe();
      editor.destroy();
    };
  }, [label, types, file]);

  useImperativeHandle(ref, () => ({
    focus: () => view.current?.focus(),
    showLine(line) {
      const editor = view.current;
      if (editor === null) return;
      const { from, text } = editor.state.doc.line(Math.min(Math.max(line, 1), editor.state.doc.lines));
      const anchor = from + Math.max(0, text.search(/\S/));
      editor.dispatch({ selection: { anchor }, effects: EditorView.scrollIntoView(anchor, { y: 'center' }) });
      editor.focus();
      // In a narrow window, the links to lines are below the editor.
      container.current?.scrollIntoView({ block: 'nearest' });
    },
  }));

  return <div className={styles.editor} style={{ '--columns': columnsOf(starter) } as CSSProperties} ref={container} />;
}

/** The formatter's line width, which some comments exceed. */
const SOURCE_COLUMNS = 120;

const columnsOf = (text: string): number =>
  Math.max(SOURCE_COLUMNS, ...(text.match(/^ *(\/?\*|\/\/).*/gm) ?? []).map(({ length }) => length));
