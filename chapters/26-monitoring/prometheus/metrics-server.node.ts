/**
 * Answers Prometheus, at a port of its own, when zoo.cfg names the provider that Apache's server has for it:
 *
 *     metricsProvider.className=org.apache.zookeeper.metrics.prometheus.PrometheusMetricsProvider
 *     metricsProvider.httpPort=7000
 *
 * @apache metrics.prometheus.PrometheusMetricsProvider
 */
import type { Log } from '#00-introduction/world.js';
import type { ServerConfig } from '#07-standalone-startup/config/server-config.js';
import type { AdminTarget } from '#26-monitoring/admin/admin-server.node.js';
import { HttpListener } from '#26-monitoring/http/http-listener.node.js';
import { processView } from '#26-monitoring/process-view.node.js';
import { formatPrometheus } from '#26-monitoring/prometheus/prometheus-format.js';

const MAX_CONNECTIONS = 20;
const IDLE_TIMEOUT_MS = 30_000;

/**
 * If its port can't be used, clients are served without it, and the log says why.
 * @returns null when nobody wants it
 */
export async function startMetricsServer(
  { log }: { readonly log: Log },
  { metricsProviderClass, metricsHttpHost, metricsHttpPort }: ServerConfig,
  source: AdminTarget,
): Promise<MetricsServer | null> {
  if (!metricsProviderClass.endsWith('PrometheusMetricsProvider')) return null;
  const server = new MetricsServer(source);
  try {
    await server.listen(metricsHttpPort, metricsHttpHost);
  } catch (error) {
    log.error(`there are no metrics for Prometheus: port ${metricsHttpPort} can't be used`, error);
    return null;
  }
  log.info(`Prometheus finds the metrics on port ${metricsHttpPort}, at /metrics`);
  return server;
}

export class MetricsServer extends HttpListener {
  constructor(source: AdminTarget) {
    const limits = { maxConnections: MAX_CONNECTIONS, idleTimeoutMs: IDLE_TIMEOUT_MS };
    super(({ url, method }, response) => {
      const isMetricsRequest = url?.split('?')[0] === '/metrics' && (method === 'GET' || method === 'HEAD');
      if (!isMetricsRequest) return void response.writeHead(404).end();
      response.writeHead(200, { 'Content-Type': 'text/plain; version=0.0.4; charset=utf-8' });
      response.end(formatPrometheus(source, collectProcessMetrics()));
    }, limits);
  }
}

/** Under the names that the libraries of Prometheus have for them. */
function collectProcessMetrics(): ReadonlyMap<string, number> {
  const { user, system } = process.cpuUsage();
  return new Map([
    ...(processView.metrics?.() ?? []),
    ['process_cpu_seconds_total', (user + system) / 1e6],
    ['process_resident_memory_bytes', process.memoryUsage.rss()],
    ['process_start_time_seconds', (Date.now() - process.uptime() * 1000) / 1000],
  ]);
}
