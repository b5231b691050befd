import Link from '@docusaurus/Link';
import Layout from '@theme/Layout';
import type { ReactNode } from 'react';
import type { LandingData } from '../../plugins/reference-pages';
import Step from '../components/trace/Step';
import RouteCards from '../routes/RouteCards';
import StoryCards from '../stories/StoryCards';
import Hero from './Hero';
import styles from './start-page.module.css';

export default function StartPage({ data }: { readonly data: LandingData }): ReactNode {
  return (
    <Layout
      title="ZooKeeper as a book with runnable code"
      description="A book whose code runs in your browser. Kill the leader, and follow a write through Apache's real source."
    >
      <main className={styles.page}>
        <Hero />

        <section>
          <h2>Apache's real code, stopped on the line that ran</h2>
          <p className={styles.lead}>
            We ran Apache ZooKeeper's unmodified Java under a debugger, and set each step beside our TypeScript. This is
            the moment at which a write commits.
          </p>
          <Step {...data.step} />
        </section>

        <section>
          <h2>Watch it fail and recover</h2>
          <p className={styles.lead}>
            Each of the <Link to="/stories">stories</Link> answers a question in about ten steps. Inject a fault at any
            of them, and see how the ending changes.
          </p>
          <StoryCards stories={data.stories} heading="h3" />
        </section>

        <section>
          <h2>Read it in one evening, build Zab, or go in depth</h2>
          <RouteCards />
        </section>

        <section>
          <h2>The code is a working ZooKeeper</h2>
          <div className={styles.uses}>
            <div>
              <h3>Write it</h3>
              <p>
                In a lab, your code replaces ours. <Link to="/labs/00-introduction/editor">The first one</Link> takes
                ten minutes in your browser.
              </p>
            </div>
            <div>
              <h3>Teach it</h3>
              <p>
                The <Link to="/for-teachers">course plan</Link> comes with discussion questions, and with batch grading
                for a whole class.
              </p>
            </div>
            <div>
              <h3>Run it</h3>
              <p>
                Start a server <Link to="/use-it-in-your-tests">inside your tests</Link>, or{' '}
                <Link to="/operations">operate one</Link> in a quorum with Apache's.
              </p>
            </div>
          </div>
        </section>
      </main>
    </Layout>
  );
}
