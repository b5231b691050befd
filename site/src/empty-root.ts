/** A page that was not prerendered has nothing to hydrate. Docusaurus renders into this root instead, if it exists. */
import ExecutionEnvironment from '@docusaurus/ExecutionEnvironment';
import { createRoot } from 'react-dom/client';

const container = ExecutionEnvironment.canUseDOM ? document.getElementById('__docusaurus') : null;
if (container?.hasChildNodes() === false) Object.assign(window, { docusaurusRoot: createRoot(container) });
