/**
 * The kinds of znode, as given by the `flags` field of a create request.
 *
 * @apache CreateMode
 */
export const CreateMode = {
  persistent: 0,
  ephemeral: 1,
  persistentSequential: 2,
  ephemeralSequential: 3,
  container: 4,
  persistentWithTtl: 5,
  persistentSequentialWithTtl: 6,
} as const;

export type CreateMode = (typeof CreateMode)[keyof typeof CreateMode];

const validModes = new Set<number>(Object.values(CreateMode));

/** Whether a client's flags are one of the seven valid modes. */
export const isCreateMode = (flags: number): flags is CreateMode => validModes.has(flags);

export const isEphemeral = (mode: CreateMode): boolean =>
  mode === CreateMode.ephemeral || mode === CreateMode.ephemeralSequential;

export const isSequential = (mode: CreateMode): boolean =>
  mode === CreateMode.persistentSequential ||
  mode === CreateMode.ephemeralSequential ||
  mode === CreateMode.persistentSequentialWithTtl;

export const isContainer = (mode: CreateMode): boolean => mode === CreateMode.container;

export const isTtl = (mode: CreateMode): boolean =>
  mode === CreateMode.persistentWithTtl || mode === CreateMode.persistentSequentialWithTtl;
