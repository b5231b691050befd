/** The model of each recipe. The header of its file lists the promises that it checks. */
import { barrierModel, doubleBarrierModel } from '#simulator/recipes/models/barriers.js';
import { LOCK_MODELS } from '#simulator/recipes/models/locks.js';
import { NODE_MODELS } from '#simulator/recipes/models/nodes.js';
import { counterModel, sequenceModel, snowflakeModel } from '#simulator/recipes/models/numbers.js';
import { protectedCreateModel, queueModel } from '#simulator/recipes/models/queues.js';
import type { History, RecipeModel } from '#simulator/recipes/recipe-process.js';
import type { SeededRandom } from '#simulator/world/seeded-random.js';

/** @param random chooses the options that all processes of the run share */
export type CreateModel = (history: History, random: SeededRandom) => RecipeModel;

export const RECIPE_MODELS = {
  ...LOCK_MODELS,
  Barrier: barrierModel,
  DoubleBarrier: doubleBarrierModel,
  Counter: counterModel,
  Sequence: sequenceModel,
  SnowflakeIds: snowflakeModel,
  Queue: queueModel,
  protectedCreate: protectedCreateModel,
  ...NODE_MODELS,
} satisfies Record<string, CreateModel>;

export type RecipeName = keyof typeof RECIPE_MODELS;

export const RECIPE_NAMES = Object.keys(RECIPE_MODELS) as RecipeName[];
