import Link from '@docusaurus/Link';
import Layout from '@theme/Layout';
import type { ReactNode } from 'react';
import type { ContentsData } from '../../plugins/reference-pages';
import Simulation from '../components/simulation';
import SystemMap from './SystemMap';
import styles from './start-page.module.css';

export default function StartPage({ data }: { readonly data: ContentsData }): ReactNode {
  return (
    <Layout
      title="ZooKeeper as a book with runnable code"
      description="A readable TypeScript implementation of Apache ZooKeeper, chapter by chapter, with labs"
    >
      <main className={styles.page}>
        <section className={styles.first}>
          <div className={styles.words}>
            <h1>ZooKeeper as a book with runnable code</h1>
            <p className={styles.lead}>
              ZooKeeper is a coordination service: distributed programs use it for leader election, group membership and
              configuration. Zoowalk is a readable TypeScript implementation of it, organized chapter by chapter. It
              speaks Apache ZooKeeper's protocol, reads and writes its data files, and is tested against Apache's
              server.
            </p>
            <ol className={styles.ways}>
              <li>
                <h2>Learn</h2>
                <p>
                  <code>npm ci && npm run lab 0</code>
                  <br />
                  Run this in the project directory, with Node.js 20.19 or later.{' '}
                  <Link to="/labs/00-introduction">The first lab</Link> takes ten minutes and assumes no prior
                  knowledge, and you can also <Link to="/labs/00-introduction/editor">do it in your browser</Link>. Or
                  start reading at <Link to="/chapters/00-introduction">chapter 00</Link>. After a few labs, try to{' '}
                  <Link to="/find-the-bug">find the bug</Link>.
                </p>
              </li>
              <li>
                <h2>Teach</h2>
                <p>
                  <Link to="/for-teachers">For teachers</Link>: a weekly plan, discussion questions, example wrong
                  answers, and batch grading for a whole class.
                </p>
              </li>
              <li>
                <h2>Test</h2>
                <p>
                  <code>await startServer()</code>
                  <br />
                  <Link to="/use-it-in-your-tests">Use it in your tests</Link>: an in-process ZooKeeper server that
                  needs no Java and starts in a fraction of a second.
                </p>
              </li>
              <li>
                <h2>Run</h2>
                <p>
                  <code>npm run ensemble</code>
                  <br />
                  Start a three-server ensemble, kill one server, and keep writing. The operations chapters apply to
                  Apache ZooKeeper too: <Link to="/chapters/25-production-ensemble">planning a deployment</Link>,{' '}
                  <Link to="/chapters/26-monitoring">monitoring</Link>, and{' '}
                  <Link to="/chapters/20-data-files">recovering a server that does not start</Link>.
                </p>
              </li>
            </ol>
          </div>
          <SystemMap />
        </section>

        <section className={styles.try}>
          <h2>Try it in your browser</h2>
          <p>
            The server and three clients below run the book's code in a simulator, where you can pause time and break
            any connection.
          </p>
          <Simulation scenario="three-workers" seed={7} />
        </section>

        <section>
          <h2>Contents</h2>
          <div className={styles.parts}>
            {data.parts.map(({ title, about, chapters }) => (
              <div key={title}>
                <h3>{title}</h3>
                <p>{about}</p>
                <ul>
                  {chapters.map(({ number, label, href }) => (
                    <li key={number}>
                      <Link to={href}>
                        <span>{number}</span> {label}
                      </Link>
                    </li>
                  ))}
                </ul>
              </div>
            ))}
            <div>
              <h3>Reference</h3>
              <p>generated from the code, the tests and Apache's sources</p>
              <ul>
                <li>
                  <Link to="/chapters/00-introduction/facts">{data.factCount} facts about Apache ZooKeeper</Link>
                </li>
                <li>
                  <Link to="/ours-and-apaches">Apache class map</Link>
                </li>
                <li>
                  <Link to="/api">API</Link>
                </li>
                <li>
                  <Link to="/glossary">Glossary</Link>
                </li>
                <li>
                  <Link to="/benchmarks">Benchmarks and conformance</Link>
                </li>
                <li>
                  <Link to="/playground">Playground</Link>
                </li>
              </ul>
            </div>
          </div>
        </section>
      </main>
    </Layout>
  );
}
