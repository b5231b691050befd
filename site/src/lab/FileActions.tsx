import { legacyHookDecode } from '@exodus/bytes/encoding-lite.js';
import { type ReactNode, useRef } from 'react';
import type { LabData } from '../../plugins/lab-editor';
import buttons from '../components/simulation/styles.module.css';
import styles from './lab.module.css';

interface Props {
  readonly lab: LabData;
  readonly source: string;
  readonly onReplace: (source: string) => void;
  /** Called with null when an action succeeds. */
  readonly onProblem: (problem: string | null) => void;
}

/** The largest starter is a small fraction of this. */
const MAX_FILE_BYTES = 500_000;

/** Moves the file between the browser and a checkout, or restores the starter. */
export default function FileActions({ lab, source, onReplace, onProblem }: Props): ReactNode {
  const picker = useRef<HTMLInputElement>(null);
  /** The reader can keep typing while a file is being read. */
  const latestSource = useRef(source);
  latestSource.current = source;
  const replace = (text: string, description: string): void => {
    onProblem(null);
    const question = `Replace your code with ${description}? Until you leave this page, Ctrl+Z in the editor restores it.`;
    if (latestSource.current === lab.starter || confirm(question)) onReplace(text);
  };
  const open = async (file: File): Promise<void> => {
    if (file.size > MAX_FILE_BYTES) return onProblem(`${file.name} is too large for a lab file. The limit is 500 kB.`);
    const text = legacyHookDecode(await file.arrayBuffer());
    // The picker is gone if the reader has left the page.
    if (picker.current === null) return;
    if (sharesExport(text, lab.starter)) replace(text.replace(/\r\n?/g, '\n'), file.name);
    else
      onProblem(`${file.name} is ${text.trim() ? 'not a file of this lab' : 'empty'}. Open your ${lab.manifest.file}.`);
  };
  return (
    <span className={styles.actions}>
      <button type="button" className={buttons.button} onClick={() => downloadText(lab.manifest.file, source)}>
        Download
      </button>
      <button type="button" className={buttons.button} onClick={() => picker.current?.click()}>
        Open …
      </button>
      <button
        type="button"
        className={buttons.button}
        disabled={source === lab.starter}
        onClick={() => replace(lab.starter, 'the starter')}
      >
        Reset
      </button>
      <input
        ref={picker}
        type="file"
        hidden
        onChange={({ target }) => {
          const [file] = target.files ?? [];
          if (file) void open(file);
          // Choosing the same file again must trigger another event.
          target.value = '';
        }}
      />
    </span>
  );
}

export function downloadText(fileName: string, text: string): void {
  const href = URL.createObjectURL(new Blob([text], { type: 'application/octet-stream' }));
  Object.assign(document.createElement('a'), { href, download: fileName }).click();
  URL.revokeObjectURL(href);
}

/** Whether the text declares anything that the starter exports. */
function sharesExport(text: string, starter: string): boolean {
  const exported = starter.matchAll(/^export (?:\w+ )?(?:class|const|function) (\w+)/gm);
  return [...exported].some(([, name]) => new RegExp(`\\b(as|class|const|function)\\s+${name}\\b`).test(text));
}
