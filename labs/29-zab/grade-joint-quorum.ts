import { Membership } from '#25-production-ensemble/membership.js';
import { configurationOf, described } from '../runner/checks/quorum-kinds.js';

/** An earlier leader has left a reconfiguration pending. */
export const JOINT = described(
  new Membership(configurationOf([1, 2, 3]), configurationOf([1, 4, 5], 'version=1'), {
    saveProposed: () => {},
    saveCommitted: () => {},
  }),
  'a joint quorum of {1, 2, 3} and {1, 4, 5}',
);
