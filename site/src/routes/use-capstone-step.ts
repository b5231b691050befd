import useIsBrowser from '@docusaurus/useIsBrowser';
import { readLabProgress } from '../lab/lab-progress';
import { CAPSTONE, type Step, zabStep } from './steps';
import { useProgress } from './use-progress';

/** The step of the capstone that the reader has reached in the editor; null before they have passed the first. */
export function useCapstoneStep(): Step | null {
  const { step } = useProgress();
  const reached = useIsBrowser() ? readLabProgress(CAPSTONE).place.step : 1;
  return reached > 1 ? step(zabStep(reached)) : null;
}
