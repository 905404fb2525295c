/** The three ways in which a fleet delivers its samples. */
import { once } from 'node:events';
import { createServer } from 'node:http';
import type { AddressInfo } from 'node:net';
import { gzipSync } from 'node:zlib';
import { formatSeriesKey } from '@ringwatch/metrics';
import { AGENT, EXPORTER, targetLabelsOf, valueOf, type HostModel } from '../../src/fleet/host-models.ts';
import { repeat } from '../../src/fleet/schedule.ts';
import { openIngestStream, SimulatedAgents } from '../../src/fleet/simulated-agents.ts';
import { until } from '../../src/until.ts';
import type { FleetServer } from './servers.ts';
import { RequestEncoder, WriteQueue, type Sample } from './write-requests.ts';

/** The defaults of Prometheus' queues. */
const REQUEST_SAMPLES = 2_000;
const SHARDS = 4;

/** The load of one server. */
export interface Load {
  readonly model: HostModel;
  /** The samples that the server has taken. */
  readonly delivered: number;
  /** Returns the prometheus.yml with which the server gets the load. */
  prepare?(): Promise<object>;
  /** Resolves when the signal has aborted and all samples are delivered. @param phaseMs within a second. */
  run(server: FleetServer, phaseMs: number, signal: AbortSignal): Promise<void>;
}

export const LOADS: Readonly<Record<string, (hosts: number) => Load>> = {
  agents: (hosts) => new AgentLoad(hosts),
  write: (hosts) => new WriteLoad(EXPORTER, hosts),
  scrape: (hosts) => new ScrapeLoad(hosts),
};

/** The hosts take turns, and their series are spread over the shards. */
class WriteLoad implements Load {
  readonly model: HostModel;
  readonly #hosts: number;
  delivered = 0;
  readonly #encoder: RequestEncoder;
  readonly #inFlight = new Set<Promise<void>>();

  constructor(model: HostModel, hosts: number) {
    this.model = model;
    this.#hosts = hosts;
    this.#encoder = new RequestEncoder(model);
  }

  async run(server: FleetServer, _phaseMs: number, signal: AbortSignal): Promise<void> {
    const queues = Array.from({ length: SHARDS }, () => new WriteQueue(server.writeUrl));
    const shards = queues.map((queue) => ({ queue, waiting: [] as Sample[] }));
    await repeat(Date.now(), this.model.intervalMs / this.#hosts, signal, (turn, dueMs) => {
      for (const sample of this.#encoder.samplesOf(
        turn % this.#hosts,
        Math.floor(turn / this.#hosts),
        dueMs,
      )) {
        const { queue, waiting } = shards[sample.series % SHARDS] as (typeof shards)[number];
        if (waiting.push(sample) === REQUEST_SAMPLES) this.#send(queue, waiting.splice(0), server);
      }
    });
    for (const { queue, waiting } of shards) if (waiting.length > 0) this.#send(queue, waiting, server);
    await Promise.all(this.#inFlight);
  }

  /** Sends one request per host and interval, each host on its own connection. */
  async runPerHost(server: FleetServer, firstMs: number, signal: AbortSignal): Promise<void> {
    const queues = Array.from({ length: this.#hosts }, () => new WriteQueue(server.writeUrl));
    await repeat(firstMs, this.model.intervalMs, signal, (step, dueMs) => {
      for (const [host, queue] of queues.entries())
        this.#send(queue, this.#encoder.samplesOf(host, step, dueMs), server);
    });
    await Promise.all(this.#inFlight);
  }

  #send(queue: WriteQueue, samples: readonly Sample[], { shiftMs }: FleetServer): void {
    const written = queue.write(this.#encoder.encode(samples, shiftMs)).then(() => {
      this.delivered += samples.length;
      this.#inFlight.delete(written);
    });
    this.#inFlight.add(written);
  }
}

/** Other systems get each report as a remote_write request. */
class AgentLoad implements Load {
  readonly #hosts: number;
  readonly model = AGENT;
  readonly #requests: WriteLoad;
  #agents: SimulatedAgents | undefined;

  constructor(hosts: number) {
    this.#hosts = hosts;
    this.#requests = new WriteLoad(AGENT, hosts);
  }

  get delivered(): number {
    return this.#requests.delivered + (this.#agents?.acknowledged ?? 0) * AGENT.series.length;
  }

  async run(server: FleetServer, phaseMs: number, signal: AbortSignal): Promise<void> {
    const { brokers, shiftMs } = server;
    const firstMs = 1_000 * Math.ceil(Date.now() / 1_000) + phaseMs;
    if (brokers.length === 0) return this.#requests.runPerHost(server, firstMs, signal);
    const agents = new SimulatedAgents(this.#hosts, {
      connect: (host) => openIngestStream(host, { brokers }),
      firstMs: firstMs + shiftMs,
    });
    this.#agents = agents;
    await repeat(firstMs, AGENT.intervalMs, signal, () => agents.report());
    await until('the last acknowledgements', () => agents.backlog === 0);
    agents.close();
  }
}

/** The server scrapes compressed responses. */
class ScrapeLoad implements Load {
  readonly model = EXPORTER;
  delivered = 0;
  /** The responses of each host. */
  readonly #steps: number[];
  readonly #prefixes = EXPORTER.series.map(({ name, labels }, i) => {
    const type = name.endsWith('_total') ? 'counter' : 'gauge';
    const comments = `# HELP ${name} A statistic of the kernel.\n# TYPE ${name} ${type}\n`;
    return `${EXPORTER.series[i - 1]?.name === name ? '' : comments}${formatSeriesKey(name, labels)} `;
  });
  readonly #targets = createServer({ keepAliveTimeout: 120_000 }, ({ url = '' }, response) => {
    response.writeHead(200, { 'content-type': 'text/plain; version=0.0.4', 'content-encoding': 'gzip' });
    response.end(this.#respond(Number(url.slice(1))));
  });

  constructor(hosts: number) {
    this.#steps = Array.from({ length: hosts }, () => 0);
  }

  async prepare(): Promise<object> {
    await once(this.#targets.listen(0, '127.0.0.1'), 'listening');
    const targets = [`127.0.0.1:${(this.#targets.address() as AddressInfo).port}`];
    const groups = this.#steps.map((_, host) => ({
      targets,
      labels: { ...targetLabelsOf(EXPORTER, host), __metrics_path__: `/${host}` },
    }));
    const job = { job_name: EXPORTER.job, scrape_interval: `${EXPORTER.intervalMs / 1_000}s` };
    return { scrape_configs: [{ ...job, static_configs: groups }] };
  }

  async run(_server: FleetServer, _phaseMs: number, signal: AbortSignal): Promise<void> {
    await once(signal, 'abort');
    await once(this.#targets.close(), 'close');
  }

  #respond(host: number): Buffer {
    const step = this.#steps[host] as number;
    this.#steps[host] = step + 1;
    this.delivered += EXPORTER.series.length;
    const lines = this.#prefixes.map((prefix, i) => `${prefix}${valueOf(EXPORTER, host, i, step)}\n`);
    return gzipSync(lines.join(''), { level: 2 });
  }
}
