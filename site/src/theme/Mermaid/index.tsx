/** Mermaid renders nothing until a diagram is ready. The wrapper lets tests see which diagrams are still to come. */
import Mermaid from '@theme-original/Mermaid';
import type { ComponentProps, ReactNode } from 'react';

export default function MermaidWrapper(props: ComponentProps<typeof Mermaid>): ReactNode {
  return (
    <div data-diagram>
      <Mermaid {...props} />
    </div>
  );
}
