import type { Script } from '../scenario.js';

const AUDITOR = 'digest:audit:weU18t5oO+PaC/gnWFlRLeE7vs8=';

export default {
  config: { 'audit.enable': 'true' },
  async run(stage) {
    await stage.startAll();
    const w1 = await stage.connect(1, { name: 'w1' });
    const auditor = await stage.connect(1, { name: 'auditor' });
    await auditor.run('addauth digest audit:ledger');
    // Apache's shell does not wait for the reply to `addauth`.
    await auditor.run('whoami');
    await stage.record();
    await w1.run('addauth digest payout:tonight');
    await w1.run(`create /payout batch=7 auth::cdrwa,${AUDITOR}:r`);
    await auditor.run('getAcl /payout');
    await auditor.run('set /payout batch=8');
  },
} satisfies Script;
