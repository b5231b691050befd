import type { Script } from '../scenario.js';
import { expectOutcome, rejoinDuringWrite, VOTERS } from './shared/lost-write.js';

export default {
  ensemble: { voters: VOTERS },
  async run(stage) {
    const outcome = await rejoinDuringWrite(stage, { slowPart: 'commit thread' });
    expectOutcome(outcome, { isAcknowledged: true, logs: stage.isApache ? [3] : [1, 3], hasSurvived: !stage.isApache });
  },
} satisfies Script;
