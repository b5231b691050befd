/** Adds the book's two kinds of block to Docusaurus's admonitions. docusaurus.config.ts declares their keywords. */
import Objectives from '@site/src/routes/Objectives';
import DefaultTypes from '@theme-original/Admonition/Types';
import type { ReactNode } from 'react';

/** Marks what is true only of Zoowalk. A page has several, so they are notes and not landmarks. */
const InZoowalk = ({ children }: { readonly children: ReactNode }): ReactNode => (
  <div className="in-zoowalk" role="note">
    <p className="eyebrow">In Zoowalk</p>
    {children}
  </div>
);

export default { ...DefaultTypes, learn: Objectives, zoowalk: InZoowalk };
