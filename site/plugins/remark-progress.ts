/** Tells `npm run site` how far the book's build has come (scripts/site/steps.node.ts). */
import { allPages } from '../book';

let count = 0;

/** A remark plugin that counts the compiled pages. */
export default function remarkProgress() {
  const total = allPages().length;
  return (): void => {
    count++;
    process.send?.(count < total ? `page ${count} of ${total}` : 'writing the pages');
  };
}
