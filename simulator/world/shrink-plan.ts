/**
 * Shrinks the plan of a failing run to a smaller one that fails in the same way, which makes the failure easier to
 * debug.
 *
 * @param smallerPlans yields reduced versions of a plan, largest reduction first
 * @param reproduce runs a plan; returns null if it does not fail in the same way
 */
export async function shrinkPlan<P, F extends { readonly plan: P }>(
  failure: F,
  smallerPlans: (plan: P) => Iterable<P>,
  reproduce: (plan: P) => Promise<F | null>,
  maxRuns = 200,
): Promise<F> {
  let smallest = failure;
  let runs = 0;
  for (let hasShrunk = true; hasShrunk && runs < maxRuns;) {
    hasShrunk = false;
    for (const plan of smallerPlans(smallest.plan)) {
      if (runs++ === maxRuns) break;
      const smaller = await reproduce(plan);
      if (smaller === null) continue;
      smallest = smaller;
      hasShrunk = true;
      break;
    }
  }
  return smallest;
}
