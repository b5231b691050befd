/**
 * Runs every lab's unit checks on the reference solution, so the chapters' own tests need not repeat them.
 * A chapter's path does not select this file: use `npm test -- 17-leader reference-checks`.
 *
 * The host and the list of checks are global. Importing `.node` modules gives this file a process of its own.
 */
import { pathToFileURL } from 'node:url';
import { describe, expect, test } from 'vitest';
import { checks } from './checks/checks.js';
import { setHost } from './checks/host.js';
import { loadLabs, projectWorkspace } from './project.node.js';
import { createNodeHost } from './sandbox/node-host.node.js';
import { ALL_CHECKS } from './sandbox/protocol.js';

for (const lab of await loadLabs()) {
  const gradeFile = projectWorkspace.labFile(lab, 'grade.test.ts');
  const referenceFile = projectWorkspace.referenceFile(lab);
  await import(pathToFileURL(gradeFile).href);
  // Emptying the list makes the next lab's IDs start at u1, as they do in its report.
  const unitChecks = checks.splice(0).filter(({ kind }) => kind === 'unit');

  describe(lab.folder, () => {
    test('has unit checks', () => {
      expect(unitChecks).not.toHaveLength(0);
    });

    for (const { text, run } of unitChecks) {
      test(`${text.id}: ${text.name}`, async () => {
        const host = createNodeHost({ gradeFile, referenceFile, learnerFile: referenceFile }, ALL_CHECKS);
        setHost({ ...host, emit: () => {} });
        const { error } = await run();
        if (error !== null) throw error.thrown;
      });
    }
  });
}
