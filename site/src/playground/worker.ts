/** The worker that holds one run of the Playground. A run disables the global clock, which would break the page. */
import type { PictureStep } from '@simulator/player/story/story.js';
import { CheckedExercise, type ExerciseProgress } from '@simulator/playground/checked-exercise.js';
import { Playground, type PlaygroundView } from '@simulator/playground/playground.js';
import type { Action, PlaygroundLink } from '@simulator/playground/playground-link.js';
import type { CommandCall } from '@simulator/playground/terminal.js';
import { expose } from 'comlink';

export type RunView = PlaygroundView & { readonly progress?: ExerciseProgress };

let playground: Playground;
let exercise: CheckedExercise | undefined;

const api = {
  /** @param checkedSteps count only if they have the right result */
  async open(link: PlaygroundLink, checkedSteps?: readonly Action[]): Promise<void> {
    exercise = checkedSteps && (await CheckedExercise.open(link, checkedSteps));
    playground = exercise?.playground ?? (await Playground.open(link));
  },
  advance: (durationMs: number): Promise<void> => playground.runUntil(playground.nowMs + durationMs),
  act: (action: Action): ReturnType<Playground['act']> => (exercise ?? playground).act(action),
  packetsOf: (call: CommandCall): ReturnType<Playground['packetsOf']> => playground.packetsOf(call),
  view: (): RunView => ({ ...playground.view(), progress: exercise?.progress }),
  takeStep: (): PictureStep | null => playground.picture.takeStep(),
};

export type PlaygroundApi = typeof api;

expose(api);
