import type { Script } from '../scenario.js';

export default {
  ensemble: { voters: [1, 2, 3] },
  async run(stage) {
    const untilReports = (id: number, line: string): Promise<void> =>
      stage.until(`zoo${id} reports ${line}`, async () =>
        (await stage.fourLetterWord(id, 'srvr').catch(() => '')).includes(line),
      );
    await stage.startAll();
    // With the same last zxid on both followers, the higher ID wins.
    await (await stage.openSession(3)).close();
    for (const id of [1, 2]) await untilReports(id, 'Zxid: 0x100000002');
    await stage.record();
    await stage.kill(3);
    await untilReports(2, 'Mode: leader');
    await stage.start(3);
  },
} satisfies Script;
