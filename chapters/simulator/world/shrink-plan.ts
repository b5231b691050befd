/**
 * Makes the plan of a failed run smaller, as long as runs fail that go by what is left of it: a person who looks for the
 * reason has less to look at.
 *
 * @param smallerPlans what a little is left out of, most first
 * @param reproduce runs a plan; null when it does not fail in the same way
 */
export async function shrinkPlan<P, F extends { readonly plan: P }>(
  failure: F,
  smallerPlans: (plan: P) => Iterable<P>,
  reproduce: (plan: P) => Promise<F | null>,
  maxRuns = 200,
): Promise<F> {
  let smallest = failure;
  let runs = 0;
  for (let hasShrunk = true; hasShrunk && runs < maxRuns; ) {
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
