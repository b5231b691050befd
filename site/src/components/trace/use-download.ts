import { useEffect, useState } from 'react';
import { download } from '../../download';

/**
 * Downloads traces or their code.
 * @param names such as `17-leader.write`, separated by spaces
 */
export function useDownload<T>(names: string): readonly T[] | 'loading' | 'failed' {
  const [result, setResult] = useState<{ readonly names: string; readonly data: readonly T[] | 'failed' }>();
  useEffect(() => {
    Promise.all(names.split(' ').map((name) => download<T>(`traces/${name}`))).then(
      (data) => setResult({ names, data }),
      () => setResult({ names, data: 'failed' }),
    );
  }, [names]);
  return result?.names === names ? result.data : 'loading';
}
