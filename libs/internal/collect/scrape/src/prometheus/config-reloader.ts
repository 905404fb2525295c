/** Applies a `prometheus.yml` to a scraper. An invalid file at a reload keeps the running jobs. */
import { toFault, type Clock, type Logger } from '@ringwatch/kernel';
import { formatJobSource, type Scraper } from '../scraper.ts';
import { JobManager } from './job-manager.ts';
import {
  checkAccepted,
  formatFinding,
  listLossySettings,
  loadPrometheusConfig,
} from './prometheus-config.ts';

export interface ConfigReloaderOptions {
  readonly file: string;
  /** The variables of proxies, and of Kubernetes and Consul clients. */
  readonly env: NodeJS.ProcessEnv;
  readonly skipsUnsupportedJobs?: boolean;
  readonly scraper: Pick<Scraper, 'setTargets'>;
  readonly clock: Clock;
  readonly logger: Logger;
  readonly signal: AbortSignal;
}

export class ConfigReloader {
  /** Why the last reload failed. */
  problem: string | undefined;
  /** The ignored settings of the running configuration that cost data. */
  lossySettings: readonly string[] = [];
  /** The names of the unsupported jobs of the running configuration. */
  skippedJobs: readonly string[] = [];
  /** The patterns of the running configuration's `file_sd_configs`. */
  filePatterns: readonly string[] = [];
  readonly #jobs: JobManager;
  #reloading = Promise.resolve();

  constructor(private readonly options: ConfigReloaderOptions) {
    const { scraper, clock, env, signal } = options;
    this.#jobs = new JobManager(clock, env, (job, found) => scraper.setTargets(formatJobSource(job), found));
    signal.addEventListener('abort', () => this.#jobs.close());
  }

  /** @throws {Fault} `invalid_argument` for an invalid file. */
  start(): Promise<void> {
    return this.#load();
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
    const config = await loadPrometheusConfig(file, 'scraping', this.options);
    checkAccepted(config);
    if (signal.aborted) return;
    for (const finding of config.findings)
      if (finding.verdict === 'ignored')
        logger.warn({ detail: formatFinding(finding) }, 'a setting is ignored');
    this.#jobs.apply(config.jobs);
    const sources = config.jobs.flatMap((job) => job.sources);
    this.filePatterns = sources.filter((source) => source.kind === 'file').map(({ pattern }) => pattern);
    this.problem = undefined;
    this.lossySettings = listLossySettings(config);
    this.skippedJobs = config.skippedJobs;
    logger.info({ file, jobs: config.jobs.length }, 'loaded the Prometheus configuration');
  }
}
