/** Applies a `prometheus.yml` to a scraper. An invalid file at a reload keeps the running jobs. */
import { sleep, toFault, type Clock, type Logger } from '@ringwatch/kernel';
import { formatSeriesKey } from '@ringwatch/metrics';
import { HostSamples } from '@ringwatch/samples';
import type { ScrapeOptions } from '../scrape-loop.ts';
import type { Scraper } from '../scraper.ts';
import { labelsOfHost } from '../target.ts';
import { JobManager } from './job-manager.ts';
import { checkAccepted, formatFinding, loadPrometheusConfig } from './prometheus-config.ts';

export interface ConfigReloaderOptions extends Pick<ScrapeOptions, 'onScrape'> {
  readonly file: string;
  readonly hostId: string;
  /** In a pod, it has the address of the Kubernetes API. */
  readonly env: NodeJS.ProcessEnv;
  readonly scraper: Pick<Scraper, 'setTargets'>;
  readonly clock: Clock;
  readonly logger: Logger;
  readonly signal: AbortSignal;
}

const STATUS_INTERVAL_MS = 15_000;

export class ConfigReloader {
  /** Why the last reload failed. */
  problem: string | undefined;
  readonly #jobs: JobManager;
  #reloading = Promise.resolve();

  constructor(private readonly options: ConfigReloaderOptions) {
    const { scraper, clock, env, signal } = options;
    this.#jobs = new JobManager(clock, env, (job, found) => scraper.setTargets(`job ${job}`, found));
    signal.addEventListener('abort', () => this.#jobs.close());
  }

  /** @throws {Fault} `invalid_argument` for an invalid file. */
  async start(): Promise<void> {
    await this.#load();
    void this.#reportStatus();
  }

  /** Reloads run in order, so the newest file wins. Never rejects. */
  reload(): Promise<void> {
    this.#reloading = this.#reloading
      .then(() => this.#load())
      .catch((error: unknown) => {
        this.problem = toFault(error).detail;
        this.options.logger.error({ detail: this.problem }, 'reload failed; the previous jobs keep running');
      });
    return this.#reloading;
  }

  async #load(): Promise<void> {
    const { file, logger, signal } = this.options;
    const config = await loadPrometheusConfig(file, 'scraping');
    checkAccepted(config);
    if (signal.aborted) return;
    for (const finding of config.findings)
      if (finding.verdict === 'ignored')
        logger.warn({ detail: formatFinding(finding) }, 'a setting is ignored');
    this.#jobs.apply(config.jobs);
    this.problem = undefined;
    logger.info({ file, jobs: config.jobs.length }, 'loaded the Prometheus configuration');
  }

  /** Writes the series of the alert `RingwatchScrapeConfigInvalid`. */
  async #reportStatus(): Promise<void> {
    const { hostId, onScrape, clock, signal } = this.options;
    const key = formatSeriesKey('agent_scrape_config_valid', {
      ...labelsOfHost(hostId, ''),
      job: 'ringwatch-agent',
    });
    while (!signal.aborted) {
      const samples = new HostSamples(hostId);
      samples.add(key, Math.floor(clock.nowMs()), Number(this.problem === undefined));
      onScrape({ hosts: [samples], metadata: [] });
      await sleep(clock, STATUS_INTERVAL_MS, signal);
    }
  }
}
