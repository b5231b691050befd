import { type ReactNode, useState } from 'react';
import { useSetQuery } from './run-url';
import styles from './styles.module.css';

export default function CopyLink({ query, text }: { readonly query: string; readonly text: string }): ReactNode {
  const [result, setResult] = useState<string | null>(null);
  const setQuery = useSetQuery();
  const copy = async (): Promise<void> => {
    setQuery(query);
    // Browsers offer the clipboard only on HTTPS and localhost.
    const isCopied = await navigator.clipboard?.writeText(location.href).then(
      () => true,
      () => false,
    );
    setResult(isCopied ? 'Link copied' : 'The link is in the address bar');
  };
  const forget = (): void => setResult(null);
  return (
    <button type="button" className={styles.button} onClick={() => void copy()} onBlur={forget} onPointerLeave={forget}>
      {result ?? text}
    </button>
  );
}
