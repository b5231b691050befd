/**
 * The Prometheus `/metrics` endpoint. It listens on a separate port if zoo.cfg names Apache's Prometheus provider:
 *
 *     metricsProvider.className=org.apache.zookeeper.metrics.prometheus.PrometheusMetricsProvider
 *     metricsProvider.httpPort=7000
 *
 * @apache metrics.prometheus.PrometheusMetricsProvider
 */
import type { Log } from '#00-introduction/world.js';
import type { ServerConfig } from '#07-standalone-startup/config/server-config.js';
import type { AdminTarget } from '#26-monitoring/admin/admin-server.node.js';
import { parseRequestTarget } from '#26-monitoring/admin/request-target.js';
import { DEFAULT_OPTIONS, HttpListener, SERVLET_OPTIONS } from '#26-monitoring/http/http-listener.node.js';
import { usesPrometheus } from '#26-monitoring/metrics.js';
import { formatPrometheus, selectSamples } from '#26-monitoring/prometheus/prometheus-format.js';
import { processView } from '#26-monitoring/sources/process-view.node.js';
import { REAL_CLOCK } from '#runtime/node/real-clock.node.js';

const MAX_CONNECTIONS = 20;
const IDLE_TIMEOUT_MS = 30_000;

/**
 * Starts the endpoint if it is configured. A failure is logged and does not stop the server from serving clients.
 * @returns null if the endpoint is disabled or failed to start
 */
export async function startMetricsServer(
  { log }: { readonly log: Log },
  config: ServerConfig,
  source: AdminTarget,
): Promise<MetricsServer | null> {
  if (!usesPrometheus(config)) return null;
  const { metricsHttpHost, metricsHttpPort } = config;
  const server = new MetricsServer(source, log);
  try {
    await server.listen(metricsHttpPort, metricsHttpHost);
  } catch (error) {
    log.error(
      `Prometheus metrics endpoint not started: cannot listen on port ${metricsHttpPort}; check metricsProvider.httpPort and metricsProvider.httpHost`,
      error,
    );
    return null;
  }
  log.info(`Prometheus metrics endpoint listening on port ${metricsHttpPort} at /metrics`);
  return server;
}

export class MetricsServer extends HttpListener {
  constructor(source: AdminTarget, log: Log) {
    const limits = { log, maxConnections: MAX_CONNECTIONS, idleTimeoutMs: IDLE_TIMEOUT_MS };
    super(({ url = '', method = '' }, response) => {
      const target = parseRequestTarget(url);
      const isMetrics = target?.path === '/metrics';
      if (method === 'OPTIONS')
        return void response.writeHead(200, isMetrics ? SERVLET_OPTIONS : DEFAULT_OPTIONS).end();
      if (!isMetrics || !['GET', 'HEAD', 'POST'].includes(method)) return void response.writeHead(404).end();
      response.writeHead(200, { 'Content-Type': 'text/plain; version=0.0.4; charset=utf-8' });
      const text = formatPrometheus(source, collectProcessMetrics());
      const names = new Set(target.parameters.getAll('name[]'));
      response.end(names.size === 0 ? text : selectSamples(text, names));
    }, limits);
  }
}

/** Uses the standard names of the Prometheus client libraries. */
function collectProcessMetrics(): ReadonlyMap<string, number> {
  const { user, system } = process.cpuUsage();
  const metrics = new Map([
    ...(processView.metrics?.() ?? []),
    ['process_cpu_seconds_total', (user + system) / 1e6],
    ['process_resident_memory_bytes', process.memoryUsage.rss()],
    ['process_start_time_seconds', (REAL_CLOCK.wallMs() - process.uptime() * 1000) / 1000],
  ]);
  for (const kind of ['open', 'max']) {
    const count = metrics.get(`${kind}_file_descriptor_count`);
    if (count !== undefined) metrics.set(`process_${kind}_fds`, count);
  }
  return metrics;
}
