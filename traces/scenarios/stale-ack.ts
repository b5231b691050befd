import type { Script } from '../scenario.js';
import { expectOutcome, rejoinDuringWrite, VOTERS } from './shared/lost-write.js';

export default {
  ensemble: { voters: VOTERS },
  async run(stage) {
    const outcome = await rejoinDuringWrite(stage, { slowPart: 'disk' });
    expectOutcome(outcome, { isAcknowledged: stage.isApache, logs: [3], hasSurvived: false });
  },
} satisfies Script;
