import type { Script } from '../scenario.js';

export default {
  ensemble: { voters: [1, 2, 3] },
  properties: { 'zookeeper.leader.ackLoggingFrequency': '1', 'java.rmi.server.hostname': '127.0.0.1' },
  async run(stage) {
    await stage.start(2);
    await stage.record();
    await stage.start(3);
    await stage.untilServing(2, 3);
    const client = await stage.connect(3);
    await client.run('create /payout batch=7');
    await client.run('get /payout');
    await stage.fourLetterWord(3, 'mntr');
    await stage.invokeMBeans(3, 'terminateSession');
  },
} satisfies Script;
