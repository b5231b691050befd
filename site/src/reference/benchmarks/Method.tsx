/** The text that explains the charts, the method and its limits. bench/README.md has the full method. */
import Heading from '@theme/Heading';
import type { ReactNode } from 'react';

export function HowToRead(): ReactNode {
  return (
    <section aria-labelledby="reading-the-charts">
      <Heading as="h2" id="reading-the-charts">
        Reading the charts
      </Heading>
      <ul>
        <li>
          A request is <b>in flight</b> from when a client sends it until the reply arrives. <b>Throughput</b> counts
          completed operations per second (ops/s), and <b>p99 latency</b> is the time within which 99% of them complete.
        </li>
        <li>
          A bar shows the geometric mean of several rounds, and the thin line across its end spans the lowest to the
          highest round. Each group of bars starts at zero and has its own scale.
        </li>
        <li>
          The <b>ratio</b> is Zoowalk's bar divided by the other one. Its 99% confidence interval, in parentheses, comes
          from how much the ratio varies between rounds.
        </li>
        <li>
          Zoowalk is ahead or behind only if the whole interval is more than 5% from 1. Any other result is <b>level</b>
          : it shows no difference if the interval also rules out a factor of 1.2, and is otherwise too noisy to tell.
        </li>
        <li>
          The <b>ceiling</b> is a Node.js server that only splits frames, fsyncs writes and sends canned replies. It
          shows how much room is left on this runtime. The summary does not count it as a competitor.
        </li>
      </ul>
    </section>
  );
}

export function Method(): ReactNode {
  return (
    <section aria-labelledby="method">
      <Heading as="h2" id="method">
        Method and limits
      </Heading>
      <p>
        Zoowalk and Apache ZooKeeper use the same configuration and the same disk, and both fsync every write before
        they acknowledge it. Each round starts new servers and warms them up under load, Apache's until its JIT compiler
        has finished. The servers then take short turns under the same load, so background activity affects them about
        equally. A single error reply fails the run. The results have these limits:
      </p>
      <ul>
        <li>
          <b>Everything shares one machine.</b> The servers and the load generator compete for its cores, so Apache's
          multithreaded server cannot use all of them. Zoowalk handles all requests on one thread, so more cores would
          probably favor Apache's server.
        </li>
        <li>
          <b>Short runs hide deferred work,</b> such as snapshots and garbage collections.
        </li>
        <li>
          <b>Latency under load mostly reflects queuing.</b> A client sends its next request as soon as it gets a reply,
          so the faster server has both the shorter queue and more requests to handle. Runs at a fixed rate avoid this.
        </li>
        <li>
          <b>A single client with one request in flight</b> mostly measures how quickly an idle core wakes up.
        </li>
        <li>
          <b>Writes measure the disk as much as the server.</b> A virtual disk may be fast because it does not really
          persist data on fsync.
        </li>
        <li>
          <b>The speed of the machine varies during a run.</b> Compare figures only within a row. An interval covers the
          noise of this machine, not the differences between machines.
        </li>
      </ul>
      <p>
        <code>npm run bench page -- --save</code> repeats the whole run and puts your own results on this page.{' '}
        <code>bench/README.md</code> in the repository has the full method, and commands for larger ensembles, large
        data trees and client libraries.
      </p>
    </section>
  );
}
