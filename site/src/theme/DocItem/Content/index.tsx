/**
 * Shows the reader's route above a chapter or a lab, and their place in the evening above its pages. A chapter also gets
 * its number, its part and the switch for lab answers, and a lab gets that switch and the link to its editor.
 */
import Link from '@docusaurus/Link';
import HideAnswers from '@site/src/components/HideAnswers';
import { useDerivedFrontMatter } from '@site/src/derived-front-matter';
import CapstonePlace from '@site/src/routes/CapstonePlace';
import EveningProgress from '@site/src/routes/EveningProgress';
import RouteStatus from '@site/src/routes/RouteStatus';
import { CAPSTONE, EVENING, labStep } from '@site/src/routes/steps';
import { useProgress } from '@site/src/routes/use-progress';
import Content from '@theme-original/DocItem/Content';
import type { ComponentProps, ReactNode } from 'react';

type Props = ComponentProps<typeof Content>;

export default function DocItemContent(props: Props): ReactNode {
  const { chapter, part, editor, step } = useDerivedFrontMatter();
  const { chosen } = useProgress();
  return (
    <>
      {step === EVENING ? <EveningProgress /> : step && chosen && <RouteStatus route={chosen} stepId={step} />}
      {chapter && (
        <div className="chapter-header">
          <p className="eyebrow">
            Chapter {chapter} · {part}
          </p>
          <HideAnswers />
        </div>
      )}
      {editor && (
        <div className="chapter-header">
          <HideAnswers />
          <Link className="button button--primary" to={editor}>
            Do this lab in your browser
          </Link>
        </div>
      )}
      {step === labStep(CAPSTONE) && <CapstonePlace />}
      <Content {...props} />
    </>
  );
}
