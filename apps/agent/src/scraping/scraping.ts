/** The agent's pipeline for exporters: discover targets, scrape them, buffer the samples and send them. */
import { join, resolve } from 'node:path';
import { crc32 } from 'node:zlib';
import type { IngestStreamOptions } from '@ringwatch/broker-client';
import { SampleClient, TargetClient } from '@ringwatch/broker-client/internal';
import { ConsulWatches, type ConsulOptions } from '@ringwatch/consul-client';
import { Fault, toFault, type Clock, type Logger } from '@ringwatch/kernel';
import { SampleBuffer, SampleShipper } from '@ringwatch/shipping';
import {
  discoverConsul,
  discoverFiles,
  fileChecksOf,
  fileTargetsOf,
  NodeExporterWatch,
  reportScrapeStatus,
  reportTargets,
  ScrapeBatcher,
  ScrapeLoad,
  Scraper,
  targetOfUrl,
  type Discovery,
  type Scrape,
  type TargetDefaults,
} from '@ringwatch/scrape';
import type { ConfigReloader } from '@ringwatch/scrape/prometheus';
import { discoveryVariables, type Metrics, type Readiness } from '@ringwatch/service';
import type { AgentConfig } from '../config.ts';
import { sampleFolderOf, scrapesConsul } from './scrape-fields.ts';

export interface ScrapingOptions extends Pick<IngestStreamOptions, 'brokers' | 'credentials'> {
  readonly config: AgentConfig;
  readonly consul: ConsulOptions | undefined;
  readonly clock: Clock;
  readonly logger: Logger;
}

export class Scraping {
  readonly #logger: Logger;
  readonly #buffer: SampleBuffer;
  readonly #client: SampleClient;
  readonly #shipper: SampleShipper;
  readonly #batcher: ScrapeBatcher;
  readonly #scraper: Scraper;
  readonly #nodeExporters: NodeExporterWatch;
  readonly #stop = new AbortController();
  #watches: ConsulWatches | undefined;
  #reloader: ConfigReloader | undefined;
  #lost = 0;
  #diskFault: string | undefined;

  /**
   * Starts scraping.
   * @param onBusy is called once, when the targets have many samples.
   * @throws {Fault} for an invalid flag, or if the buffer's folder cannot be used.
   */
  constructor(options: ScrapingOptions, onBusy?: () => void) {
    const { config, consul, brokers, credentials, clock, logger } = options;
    const { hostId } = config;
    const defaults = targetDefaultsOf(config);
    const targets = (config.scrape ?? []).map((text) => targetOfUrl(text, defaults));
    checkConsulFlags(config, consul);
    this.#logger = logger;
    this.#buffer = new SampleBuffer({
      folder: sampleFolderOf(config.dataDir),
      bytesMax: config.bufferBytesMax,
      ageMaxMs: config.bufferAgeMaxMs,
      logger,
      clock,
    });
    this.#client = new SampleClient({ brokers, credentials, key: hostId, renamesForeignHosts: true });
    this.#shipper = new SampleShipper(this.#buffer, this.#client, clock, logger);
    this.#batcher = new ScrapeBatcher(clock, (batch) => this.#bufferSamples(batch));
    const load = new ScrapeLoad(clock, onBusy);
    this.#scraper = new Scraper({
      bytesMax: config.scrapeBytesMax,
      samplesMax: config.scrapeSamplesMax,
      onScrape: (scrape, target) => {
        load.observe(scrape);
        this.#nodeExporters.observe(scrape, target);
        this.#batcher.add(scrape);
      },
      clock,
      logger,
    });
    const file = join(config.dataDir, 'node-exporters.json');
    this.#nodeExporters = new NodeExporterWatch({ file, hostId, scraper: this.#scraper, clock, logger });
    this.#scraper.setTargets('--scrape', { targets, problems: [], mayBeEmpty: true });
    this.#discover(options, defaults);
    void this.#reportTargets(options);
    this.#shipper.pump();
  }

  /** The numbers of lost samples, and the current faults of the disk and of sending. */
  get delivery(): { dropped: number; refused: number; isUnwritable: boolean; isFailing: boolean } {
    return {
      dropped: this.#buffer.dropped + this.#lost,
      refused: this.#shipper.counts.refused,
      isUnwritable: this.#diskFault !== undefined,
      isFailing: this.#shipper.isFailing,
    };
  }

  get replacesAliases(): boolean {
    return this.#nodeExporters.replacesAliases;
  }

  /** Starts the jobs of `prometheus.yml` and the status series. @throws {Fault} if the file is invalid. */
  async start(config: AgentConfig, clock: Clock): Promise<void> {
    const { prometheusConfig, skipUnsupportedJobs, hostId } = config;
    if (prometheusConfig !== undefined) await this.#follow(prometheusConfig, skipUnsupportedJobs, clock);
    this.#discoverOptionalFile(config, clock);
    const listSources = () => this.#scraper.listSources();
    void reportScrapeStatus(
      { hostId, listSources, config: this.#reloader, onScrape: this.#batcher.add, clock },
      this.#stop.signal,
    );
  }

  /** Loads the file, and reloads it on SIGHUP. */
  async #follow(file: string, skipsUnsupportedJobs: boolean, clock: Clock): Promise<void> {
    // Loaded on demand, because it brings a YAML parser and a regular expression engine.
    const prometheus = await import('@ringwatch/scrape/prometheus');
    const reloader = new prometheus.ConfigReloader({
      file,
      skipsUnsupportedJobs,
      clock,
      env: discoveryVariables(),
      scraper: this.#scraper,
      logger: this.#logger,
      signal: this.#stop.signal,
    });
    this.#reloader = reloader;
    process.on('SIGHUP', () => void reloader.reload());
    await reloader.start();
  }

  /** Registers the metrics and readiness checks of scraping. */
  publish(metrics: Metrics, readiness: Readiness): void {
    const [buffer, { counts }] = [this.#buffer, this.#shipper];
    metrics.gauges('agent_scrape_targets', 'Targets by the result of their last scrape', ['health'], () =>
      (['up', 'down', 'unknown'] as const).map((health) => [{ health }, this.#scraper.countTargets(health)]),
    );
    metrics.gauge(
      'agent_buffered_samples',
      'Samples that no broker has acknowledged',
      [],
      () => buffer.waiting,
    );
    metrics.gauge('agent_sample_buffer_bytes', 'Bytes of the sample buffer on disk', [], () => buffer.bytes);
    metrics.counter('agent_stored_samples_total', 'Samples that a broker stored', [], () => counts.stored);
    metrics.counter('agent_refused_samples_total', 'Samples permanently refused', [], () => counts.refused);
    metrics.counter(
      'agent_dropped_samples_total',
      'Samples dropped because of buffer limits or disk errors',
      [],
      () => this.delivery.dropped,
    );
    metrics.gauge('agent_scrape_config_valid', '0 if the last reload of prometheus.yml failed', [], () =>
      Number(this.#reloader?.problem === undefined),
    );
    readiness.watchProblem(
      'targets',
      () => this.#reloader?.problem ?? (this.#scraper.problems.join('; ') || undefined),
    );
    readiness.watchProblem('samples', () => this.#diskFault ?? this.#shipper.problem);
  }

  /** Sends the buffered samples. Unacknowledged samples stay on disk. */
  async close(): Promise<void> {
    this.#stop.abort();
    this.#scraper.close();
    this.#batcher.close();
    this.#watches?.close();
    await this.#shipper.drain();
    await this.#shipper.close();
    await this.#nodeExporters.close();
    this.#client.close();
    this.#buffer.close();
  }

  #discover({ config, consul, clock }: ScrapingOptions, defaults: TargetDefaults): void {
    const { signal } = this.#stop;
    const listenerOf = (source: string) => (found: Discovery) => this.#scraper.setTargets(source, found);
    for (const pattern of config.scrapeFile)
      void discoverFiles(
        {
          pattern,
          targetOf: fileTargetsOf(defaults),
          readChecks: fileChecksOf(defaults),
          clock,
          onChange: listenerOf(`file ${pattern}`),
        },
        signal,
      );
    if (consul === undefined || !scrapesConsul(config)) return;
    const { scrapeConsulService: services, scrapeConsulTag: tags, scrapeConsulNode: node } = config;
    const watches = (this.#watches = new ConsulWatches(consul));
    discoverConsul({ watches, services, tags, node, defaults, onChange: listenerOf('Consul') }, signal);
  }

  /** Call it after the jobs have been loaded, because a file that one of them reads is left to that job. */
  #discoverOptionalFile(config: AgentConfig, clock: Clock): void {
    const { optionalScrapeFile: path } = config;
    if (path === undefined) return;
    void discoverFiles(
      {
        pattern: path.replaceAll(/[*?[\\]/g, String.raw`\$&`),
        isOptional: true,
        listOtherReaders: () => [
          ...config.scrapeFile.map((pattern) => ({ pattern })),
          ...(this.#reloader?.filePatterns ?? []).map((pattern) => ({ pattern, matchesHidden: true })),
        ],
        targetOf: fileTargetsOf(targetDefaultsOf(config)),
        readChecks: fileChecksOf(targetDefaultsOf(config)),
        clock,
        onChange: (found) => this.#scraper.setTargets(`file ${path}`, found),
      },
      this.#stop.signal,
    );
  }

  async #reportTargets({ config, brokers, credentials, clock, logger }: ScrapingOptions): Promise<void> {
    const { signal } = this.#stop;
    const agent = { hostId: config.hostId, instance: crc32(resolve(config.dataDir)) };
    const client = new TargetClient({ brokers, credentials, key: config.hostId });
    await reportTargets(
      {
        revision: () => this.#scraper.revision,
        report: () => {
          const report = this.#scraper.report();
          const problem = this.#reloader?.problem;
          return problem === undefined
            ? report
            : { ...report, problems: [...problem.split('\n'), ...report.problems] };
        },
        send: (data) => client.report({ ...agent, data }, signal),
        clock,
        logger,
      },
      signal,
    );
    client.close();
  }

  /** On a disk error the samples are dropped and counted, and scraping continues. */
  #bufferSamples(scrape: Scrape): void {
    try {
      this.#buffer.append(scrape);
      this.#diskFault = undefined;
    } catch (error) {
      for (const { values } of scrape.groups) this.#lost += values.length;
      if (this.#diskFault === undefined) this.#logger.error({ error }, 'cannot buffer samples');
      this.#diskFault = toFault(error).detail;
    }
    this.#shipper.pump();
  }
}

function targetDefaultsOf({ hostId, scrapeIntervalMs, scrapeTimeoutMs }: AgentConfig): TargetDefaults {
  return { hostId, intervalMs: scrapeIntervalMs, timeoutMs: scrapeTimeoutMs };
}

function checkConsulFlags(config: AgentConfig, consul: ConsulOptions | undefined): void {
  if (scrapesConsul(config) && consul === undefined) {
    const remedy = 'set --consul-url, or use consul_sd_configs in the file of --prometheus-config';
    throw new Fault('invalid_argument', `cannot scrape targets from Consul's catalog: ${remedy}`);
  }
  if (!scrapesConsul(config) && config.scrapeConsulNode !== undefined) {
    const remedy = 'add --scrape-consul-service or --scrape-consul-tag';
    throw new Fault('invalid_argument', `--scrape-consul-node selects no service: ${remedy}`);
  }
}
