/** The agent's pipeline: collect metrics, buffer them on disk, and send them. `main.ts` starts it. */
import { join } from 'node:path';
import { BrokerQueries, IngestStream, type IngestStreamOptions } from '@ringwatch/broker-client';
import { HostCollector, ReportBuilder } from '@ringwatch/host-collector';
import { sleep, type Clock, type Logger } from '@ringwatch/kernel';
import { ALIASES_OFF_METRIC, formatSeriesKey, type Labels, type Report } from '@ringwatch/metrics';
import { DiskBuffer, RecentIncrease, Shipper } from '@ringwatch/shipping';
import { framedChannels, publishConnection, type Metrics, type Readiness } from '@ringwatch/service';
import { detectLabels, labelsOf, type AgentConfig } from './config.ts';
import { fillDemoHistory } from './demo/fill-history.ts';
import { DemoHost } from './demo/demo-host.ts';
import { sampleEvery } from './sampler.ts';
import type { ScrapingState } from './scraping/open-scraping.ts';

/** The brokers' addresses and credentials. */
type Link = Pick<IngestStreamOptions, 'brokers' | 'credentials'>;

export interface AgentOptions extends Link {
  readonly config: AgentConfig;
  /** The `host:port` of the proxy through which the credentials connect. */
  readonly proxy?: string | undefined;
  readonly scraping?: ScrapingState | undefined;
  readonly clock: Clock;
  readonly logger: Logger;
}

/** Part of every report, so that it reaches the brokers while samples or new series are refused. */
const PROBLEM_METRIC = 'agent_problem';
/** Maximum reports in one buffered record. A tick with many demo hosts writes several records. */
const RECORD_REPORTS = 500;
/** The time for a measurement in progress to finish and to be acknowledged at shutdown. */
const MEASUREMENT_WAIT_MS = 2_000;
/** The deadline for reading one of the host's own reports from a broker. */
const LOOKUP_DEADLINE_MS = 3_000;

export class Agent {
  readonly #options: AgentOptions;
  readonly #buffer: DiskBuffer;
  readonly #stream: IngestStream;
  readonly #shipper: Shipper;
  readonly #collector: HostCollector;
  readonly #own: ReportBuilder;
  readonly #demo: readonly { readonly host: DemoHost; readonly builder: ReportBuilder }[];
  readonly #drops: RecentIncrease;
  readonly #refusals: RecentIncrease;
  #sampling: Promise<void> | undefined;
  #lost = 0;
  #diskFault: string | undefined;

  /** @throws {Fault} when the buffer's folder cannot be used. */
  constructor(options: AgentOptions) {
    const { config, clock, logger } = options;
    const { hostId, intervalMs } = config;
    const { brokers, credentials } = options;
    const link = { brokers, credentials };
    this.#options = options;
    this.#drops = new RecentIncrease(clock);
    this.#refusals = new RecentIncrease(clock);
    this.#buffer = new DiskBuffer({
      folder: join(config.dataDir, 'buffer'),
      bytesMax: config.bufferBytesMax,
      ageMaxMs: config.bufferAgeMaxMs,
      logger,
      clock,
    });
    this.#stream = new IngestStream({
      ...link,
      // Only gRPC's channels connect through the proxy.
      createChannel: options.proxy === undefined ? framedChannels(clock) : undefined,
      key: hostId,
      directWrites: config.directWrites,
      sharesCommits: true,
      clock,
      logger,
    });
    this.#shipper = new Shipper(this.#buffer, this.#stream, logger, {
      clock,
      labelsOfStored: (report) => labelsOfStored(link, report),
      keysOfLatest: (hostId) => keysOfLatest(link, hostId),
    });
    this.#collector = new HostCollector(logger, config.hostRoot, {
      clock,
      hostId,
      interfaces: config.interface,
      networkFilesystems: config.networkFilesystems,
      disabledSources: config.disableSource,
      textfileDir: config.textfileDir,
      dockerSocket: config.dockerSocket,
    });
    const labels = labelsOf(config.label, detectLabels());
    this.#own = new ReportBuilder({ hostId, labels, intervalMs });
    this.#demo = Array.from({ length: config.demo }, (_, i) => {
      const host = new DemoHost(i + 1);
      return { host, builder: new ReportBuilder({ hostId: host.id, labels: host.labels, intervalMs }) };
    });
  }

  /** Measures until `signal` aborts. */
  async run(signal: AbortSignal): Promise<void> {
    const isReporting = (): boolean => this.#shipper.counts.stored > this.#demo.length;
    this.#sampling = this.#sample(signal);
    await Promise.all([fillDemoHistory({ ...this.#options, isReporting }, signal), this.#sampling]);
  }

  async #sample(signal: AbortSignal): Promise<void> {
    const { config, clock } = this.#options;
    this.#shipper.pump();
    await sampleEvery(config.intervalMs, clock, signal, async (timestamp, seconds) => {
      const problems = this.#listProblems().map(
        ([labels, value]) => [formatSeriesKey(PROBLEM_METRIC, labels), value] as const,
      );
      const status = new Map(problems);
      if (!this.#hasAliases()) status.set(ALIASES_OFF_METRIC, 1);
      if (this.#shipper.quota.hasInvalidSchema) {
        // Series that the operator has removed would stay in the schema, and keep it over the limit.
        this.#collector.dropVanished();
        this.#own.dropVanished();
      }
      const reports = [
        this.#own.build(timestamp, await this.#collector.collect(status)),
        ...this.#demo.map(({ host, builder }) => builder.build(timestamp, host.advance(seconds))),
      ];
      for (let i = 0; i < reports.length; i += RECORD_REPORTS)
        this.#bufferReports(reports.slice(i, i + RECORD_REPORTS));
      this.#shipper.pump();
    });
  }

  /** Sends the buffered reports and the last measurement. Unacknowledged reports stay on disk. */
  async close(): Promise<void> {
    const timeout = sleep(this.#options.clock, MEASUREMENT_WAIT_MS);
    // The waits overlap, so that a slow measurement and an unreachable broker do not add up.
    await Promise.all([this.#shipper.drain(), Promise.race([this.#finishMeasurement(), timeout])]);
    this.#shipper.close();
    this.#stream.close();
    await this.#shipper.settled();
    this.#buffer.close();
    this.#collector.close();
  }

  async #finishMeasurement(): Promise<void> {
    // The caller of `run` receives the error.
    await this.#sampling?.catch(() => undefined);
    await Promise.all([this.#shipper.settled(), this.#collector.drain()]);
  }

  /** True while pool threads are blocked in the kernel, which prevents Node from exiting. */
  get stuck(): boolean {
    return this.#collector.stuck;
  }

  /** Registers the agent's metrics and readiness checks. */
  publish(metrics: Metrics, readiness: Readiness): void {
    const { counts } = this.#shipper;
    metrics.gauge(
      'agent_buffered_reports',
      'Buffered reports that no broker has acknowledged yet',
      [],
      () => this.#buffer.waiting,
    );
    metrics.gauge('agent_buffer_bytes', 'Bytes of the buffer on disk', [], () => this.#buffer.bytes);
    const counter = (name: string, help: string, read: () => number) => metrics.counter(name, help, [], read);
    counter(
      'agent_dropped_reports_total',
      'Reports dropped because of buffer limits or disk errors',
      () => this.#buffer.dropped + this.#lost,
    );
    counter('agent_stored_reports_total', 'Reports that a broker stored', () => counts.stored);
    counter('agent_refused_reports_total', 'Reports permanently refused', () => sum(counts.refused));
    metrics.gauges(PROBLEM_METRIC, '1 while the agent loses or omits data', ['kind'], () =>
      this.#listProblems(),
    );
    publishConnection(metrics, 'broker', () => ({
      isUp: this.#stream.state.kind === 'connected',
      errors: this.#stream.disconnects,
    }));
    readiness.watch('broker', () => {
      const { state } = this.#stream;
      if (state.kind === 'connected') return { state: 'ok', detail: state.broker };
      const { proxy } = this.#options;
      const detail = state.kind === 'waiting' ? state.fault.detail : state.kind;
      return { state: 'degraded', detail: proxy === undefined ? detail : `${detail} (proxy ${proxy})` };
    });
    readiness.watch('reports', () => this.#shipper.refusals.checkDelivery());
    readiness.watch('sources', () => this.#collector.check());
    readiness.watch('names', () => this.#shipper.quota.check());
    readiness.watch('host_id', () => this.#shipper.refusals.check());
    readiness.watch('buffer', () =>
      this.#diskFault === undefined ? { state: 'ok' } : { state: 'degraded', detail: this.#diskFault },
    );
  }

  #hasAliases(): boolean {
    const { config, scraping } = this.#options;
    const isReplaced = scraping?.replacesAliases ?? false;
    return config.aliases === 'auto' ? !isReplaced : config.aliases === 'on';
  }

  #listProblems(): [{ kind: string }, number][] {
    const { counts, quota, refusals } = this.#shipper;
    const {
      dropped = 0,
      refused = 0,
      isUnwritable = false,
      isFailing = false,
    } = this.#options.scraping?.delivery ?? {};
    // A restart within one second causes a single conflict. The check detects repeated ones.
    const refusedReports = sum({ ...counts.refused, conflict: 0 });
    const conditions = {
      buffer_unwritable: isUnwritable || this.#diskFault !== undefined,
      data_dropped: this.#drops.observe(dropped + this.#buffer.dropped + this.#lost),
      data_refused: this.#refusals.observe(refused + refusedReports) || refusals.check().state !== 'ok',
      samples_unsent: isFailing,
      series_omitted: this.#collector.omitsSeries || quota.check().state !== 'ok',
      source_failing: this.#collector.isFailing,
    };
    return Object.entries(conditions).map(([kind, holds]) => [{ kind }, Number(holds)]);
  }

  /** Buffers reports. On a disk error they are sent from memory, or else dropped and counted. */
  #bufferReports(reports: readonly Report[]): void {
    try {
      this.#buffer.append(reports);
      this.#diskFault = undefined;
    } catch (error) {
      const isQueued = this.#shipper.offerUnbuffered(reports);
      if (!isQueued) this.#lost += reports.length;
      if (this.#diskFault === undefined) this.#options.logger.error({ error }, 'cannot buffer reports');
      this.#diskFault = error instanceof Error ? error.message : String(error);
    }
  }
}

/** Returns the labels of the stored report, to identify another machine that uses the same host id. */
async function labelsOfStored(link: Link, { hostId, timestamp }: Report): Promise<Labels | undefined> {
  const queries = new BrokerQueries({ ...link, deadlineMs: LOOKUP_DEADLINE_MS });
  try {
    const when = { $case: 'at', value: timestamp } as const;
    const { reports } = await queries.getMetrics({ hostId, when, metrics: [], limit: 1 });
    return reports[0]?.labels;
  } finally {
    queries.close();
  }
}

async function keysOfLatest(link: Link, hostId: string): Promise<readonly string[] | undefined> {
  const queries = new BrokerQueries({ ...link, deadlineMs: LOOKUP_DEADLINE_MS });
  try {
    const request = { hostIds: [hostId], metrics: [], after: '', limit: 1 };
    const { reports, schemas } = await queries.getLatest(request);
    return reports[0] && schemas[reports[0].schema]?.keys;
  } finally {
    queries.close();
  }
}

function sum(counts: Readonly<Record<string, number>>): number {
  return Object.values(counts).reduce((total, count) => total + count, 0);
}
