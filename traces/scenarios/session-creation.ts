import type { Script } from '../scenario.js';

const TWO_DAYS_MS = 172_800_000;

export default {
  async run(stage) {
    await stage.startAll();
    await stage.record();
    await stage.connect(1, { sessionTimeoutMs: TWO_DAYS_MS });
  },
} satisfies Script;
