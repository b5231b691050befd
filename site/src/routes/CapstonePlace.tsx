import Link from '@docusaurus/Link';
import type { ReactNode } from 'react';
import { useCapstoneStep } from './use-capstone-step';

/** Leads a reader who returns to the capstone to their step. */
export default function CapstonePlace(): ReactNode {
  const reached = useCapstoneStep();
  if (reached === null) return null;
  return (
    <p>
      Continue with <Link to={reached.href}>{reached.title}</Link>.
    </p>
  );
}
