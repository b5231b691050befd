/** Lets the simulator shrink the thresholds in bytes or entries, so that its small runs reach them. No server does. */
export const thresholdScale = { factor: 1 };

export const threshold = (value: number): number => Math.ceil(value * thresholdScale.factor);
