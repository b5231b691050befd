/** The links from a file's source page or API page to its chapter and to Apache's source. */
import Link from '@docusaurus/Link';
import type { ReactNode } from 'react';
import { ApacheName } from '../../components/apache';
import type { FileContext } from './page-format';
import styles from './viewer.module.css';

export default function FileLinks({ related, apache }: FileContext): ReactNode {
  if (related.length + apache.length === 0) return null;
  return (
    <nav className={styles.related} aria-label="About this file">
      <div>
        {related.map(({ label, href }) => (
          <Link key={href} to={href}>
            {label}
          </Link>
        ))}
      </div>
      {apache.length > 0 && (
        <div>
          Apache:
          {apache.map((name) => (
            <ApacheName key={name} name={name} />
          ))}
        </div>
      )}
    </nav>
  );
}
