import { afterEach, expect, test, vi } from 'vitest';
import { ProgressLine } from '#runtime/node/progress-line.node.js';
import { Attempt, Mismatch } from '../checks/attempt.js';
import { toFailure } from '../grading/failure.js';
import { type CheckResult, type GradeResult, LAYERS } from '../grading/result.js';
import { findLab, loadLabs } from '../project.node.js';
import { ReportPrinter } from './report-printer.node.js';

const lab = findLab(await loadLabs(), '15');
afterEach(() => vi.restoreAllMocks());

function failed(id: string, layer: CheckResult['layer'], gap: string, got: string): CheckResult {
  const failure = toFailure(new Mismatch('it', undefined, 'a leader', got), new Attempt().trace(), null);
  return { id, layer, gap, name: `check ${id}`, invariant: 'One leader.', points: 2, state: 'failed', failure };
}

test('a failed simulation is printed before the later checks end, and only once', () => {
  const write = vi.spyOn(process.stdout, 'write').mockReturnValue(true);
  const printed = () => write.mock.calls.map(([text]) => text).join('');
  const checks = [failed('s5', 'simulation', '15.1', 'two leaders'), failed('c1', 'comparison', '15.4', 'no leader')];
  const printer = new ReportPrinter(lab, {}, new ProgressLine(false));
  printer.onCheck(checks[0] as CheckResult);
  expect(printed()).toMatch(/Lab 15.*s5 fails.*two leaders/s);

  printer.onCheck(checks[1] as CheckResult);
  const layers = Object.fromEntries(LAYERS.map((layer) => [layer, 'not run']));
  printer.printFinal({ state: 'failed', points: 0, of: 4, obstacle: null, checks, layers } as unknown as GradeResult);
  expect(printed().match(/Lab 15|two leaders/g)).toEqual(['Lab 15', 'two leaders']);
  expect(printed()).toMatch(/0 of 4 points.*s5 {2}gap 15\.4.*no leader/s);
});

test("the capstone's last step keeps the ladder, and begins with its page", async () => {
  const write = vi.spyOn(process.stdout, 'write').mockReturnValue(true);
  const printer = new ReportPrinter(findLab(await loadLabs(), 'capstone'), {}, new ProgressLine(false));
  for (let step = 1; step < 10; step++)
    printer.onCheck({ ...failed(`t${step}`, 'step', `step-${step}`, ''), state: 'passed', failure: null });
  const check = failed('u6', 'unit', '33.2', 'a stall');
  printer.onCheck(check);
  expect(write.mock.calls.join('')).toMatch(/9 {2}Sustained load.*steps\/10-lead.*u6 fails.*a stall/s);

  // The failure has kept the later checks from running, so these points are not the grade.
  const layers = Object.fromEntries(LAYERS.map((layer) => [layer, 'not run']));
  const result = { state: 'failed', points: 7, of: 50, obstacle: null, checks: [check], layers };
  printer.printFinal(result as unknown as GradeResult);
  expect(write.mock.calls.join('')).toContain('npm run lab 33 -- --all');
  expect(write.mock.calls.join('')).not.toContain('7 of 50');
});
