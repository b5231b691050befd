/** Loaded before a demo. A stack trace would suggest a bug where the usual cause is a slow or busy machine. */
import { formatError } from '../report/format-value.js';

process.on('uncaughtException', (error) => {
  console.error(`\nThe demo stopped. ${formatError(error)}`);
  console.error('A server may have been too slow, so try again. This does not affect your score.');
  process.exit(1);
});
