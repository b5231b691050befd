/**
 * Reads a lab's known answers: alternative right ones, and wrong ones with the misconception behind each.
 *
 * An answer is a whole file (`right/lazy-buckets.ts`), or a patch against the reference with a header:
 *
 *     Misconception: An update can only postpone expiry.
 *     Gap: 11.2
 *     Caught by: s2
 *     Message: it is still open
 *     Violates: no-early-expiration       (only if that check reports a safety violation)
 *     Step: 4                             (only in the capstone)
 *
 *     @@ in ExpiryQueue.update
 *     …
 *
 * A patch shows only the mistake. answer-patch.ts has its format.
 */
import { existsSync, readdirSync } from 'node:fs';
import { basename, extname, join } from 'node:path';
import { withoutGapComments } from '../generate/gaps.js';
import { solvedStarter } from '../generate/solved-starter.node.js';
import { type Lab, LabError, readText, type Workspace } from '../project.node.js';
import { applyAnswerPatch, PatchError } from './answer-patch.js';

export interface Answer {
  /** `touch-only-later`. */
  readonly name: string;
  /** The learner's file with this answer. */
  readonly text: string;
  /** The header. For a right answer, it says how the answer differs from the reference. */
  readonly description: string;
}

export interface WrongAnswer extends Answer {
  readonly misconception: string;
  readonly gap: string;
  /** The check that must catch it: `s2`. */
  readonly caughtBy: string;
  /** A substring of that check's failure message. */
  readonly message: string;
  /** The safety invariant that this check sees violated; null if its failure does not cap the grade. */
  readonly violates: string | null;
  /** In the capstone: the number of the first step that teaches the rule, or `none`. */
  readonly step: string | null;
}

/** The right answer to which the patches apply. */
export const baseAnswer = (workspace: Workspace, lab: Lab): string =>
  withoutGapComments(workspace.referenceFile(lab), solvedStarter(workspace, lab));

/** @throws {LabError} if an answer cannot be read or its patch does not apply */
export function readRightAnswers(workspace: Workspace, lab: Lab): Answer[] {
  return readAnswers(workspace, lab, 'right');
}

/** The answers to the capstone's steps. The first is a whole file, and each patch applies to the answer before it. */
export function readStepAnswers(workspace: Workspace, lab: Lab): Answer[] {
  const answers: Answer[] = [];
  for (const path of answerPaths(workspace, lab, 'steps'))
    answers.push(readAnswer(lab, answers.at(-1)?.text ?? '', path));
  return answers;
}

/** @throws {LabError} */
export function readWrongAnswers(workspace: Workspace, lab: Lab): WrongAnswer[] {
  return readAnswers(workspace, lab, 'wrong').map((answer) => {
    const optionalField = (name: string): string | null =>
      new RegExp(`^${name}: (.+)$`, 'm').exec(answer.description)?.[1]?.trim() ?? null;
    const field = (name: string): string => {
      const value = optionalField(name);
      if (value !== null) return value;
      throw new LabError(`solutions/${lab.folder}/wrong/${answer.name} has no "${name}: …" line in its header`);
    };
    return {
      ...answer,
      misconception: field('Misconception'),
      gap: field('Gap'),
      caughtBy: field('Caught by'),
      message: field('Message'),
      violates: optionalField('Violates'),
      step: lab.manifest.steps ? field('Step') : null,
    };
  });
}

/** @throws {LabError} if a teacher has removed them */
export function requireWrongAnswers(workspace: Workspace, lab: Lab): WrongAnswer[] {
  const answers = readWrongAnswers(workspace, lab);
  if (answers.length > 0) return answers;
  throw new LabError(
    `This command needs the wrong answers in solutions/${lab.folder}/, which this copy does not have.`,
  );
}

function readAnswers(workspace: Workspace, lab: Lab, kind: 'right' | 'wrong'): Answer[] {
  const paths = answerPaths(workspace, lab, kind);
  const base = paths.length === 0 ? '' : baseAnswer(workspace, lab);
  return paths.map((path) => readAnswer(lab, base, path));
}

function answerPaths(workspace: Workspace, lab: Lab, kind: 'right' | 'wrong' | 'steps'): string[] {
  const dir = join(workspace.solutionDir(lab), kind);
  if (!existsSync(dir)) return [];
  const names = readdirSync(dir).filter((name) => ['.ts', '.patch'].includes(extname(name)));
  return names.sort().map((name) => join(dir, name));
}

function readAnswer(lab: Lab, base: string, path: string): Answer {
  const text = readText(path);
  const extension = extname(path);
  const name = basename(path, extension);
  if (extension === '.ts') {
    const description = /^\/\*\*?([\s\S]*?)\*\//.exec(text)?.[1] ?? '';
    return { name, text, description: description.replace(/^ *\* ?/gm, '').trim() };
  }
  try {
    return { name, text: applyAnswerPatch(base, text), description: text.split(/^@@ /m, 1).join().trim() };
  } catch (error) {
    if (!(error instanceof PatchError)) throw error;
    throw new LabError(`${path} does not apply to the reference ${lab.manifest.file}: ${error.message}`);
  }
}
