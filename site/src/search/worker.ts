/** The search plugin's worker with stemming disabled for queries, to match the unstemmed index. */
import lunr from 'lunr';
import '@easyops-cn/docusaurus-search-local/dist/client/client/theme/worker.js';

lunr.Pipeline.registeredFunctions.stemmer = Object.assign((word: unknown) => word, { label: 'stemmer' });
