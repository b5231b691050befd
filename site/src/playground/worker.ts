/** The worker that holds one run of the Playground. A run disables the global clock, which would break the page. */
import type { PictureStep } from '@simulator/player/story/story.js';
import { Playground, type PlaygroundView } from '@simulator/playground/playground.js';
import type { Action, PlaygroundLink } from '@simulator/playground/playground-link.js';
import type { CommandCall } from '@simulator/playground/terminal.js';
import { expose } from 'comlink';

let playground: Playground;

const api = {
  async open(link: PlaygroundLink): Promise<void> {
    playground = await Playground.open(link);
  },
  advance: (durationMs: number): Promise<void> => playground.runUntil(playground.nowMs + durationMs),
  act: (action: Action): ReturnType<Playground['act']> => playground.act(action),
  packetsOf: (call: CommandCall): ReturnType<Playground['packetsOf']> => playground.packetsOf(call),
  view: (): PlaygroundView => playground.view(),
  takeStep: (): PictureStep | null => playground.picture.takeStep(),
};

export type PlaygroundApi = typeof api;

expose(api);
