/** Mermaid renders nothing until a diagram is ready. The wrapper lets tests see which diagrams are still to come. */
import { useColorMode } from '@docusaurus/theme-common';
import Mermaid from '@theme-original/Mermaid';
import type { ComponentProps, ReactNode } from 'react';

export default function MermaidWrapper(props: ComponentProps<typeof Mermaid>): ReactNode {
  // A page that loads in dark mode renders each diagram twice. Without a new key, the second render deletes the first
  // one's SVG, and React does not restore it if the markup is the same.
  const { colorMode } = useColorMode();
  return (
    <div data-diagram>
      <Mermaid key={colorMode} {...props} />
    </div>
  );
}
