/** The gauges that the built-in rules about scraping read. A failed discovery has no `up` series. */
import { sleep, type Clock } from '@ringwatch/kernel';
import { formatSeriesKey, type Labels } from '@ringwatch/metrics';
import { HostSamples, listSamples } from '@ringwatch/samples';
import type { ConfigReloader } from './prometheus/config-reloader.ts';
import { formatJobSource, type SourceStatus } from './scraper.ts';
import type { Scrape } from './target-series.ts';
import { labelsOfHost } from './target.ts';

export interface ScrapeStatusOptions {
  readonly onScrape: (scrape: Scrape) => void;
  readonly hostId: string;
  readonly listSources: () => readonly SourceStatus[];
  /** Undefined without a `prometheus.yml`. */
  readonly config: Pick<ConfigReloader, 'problem' | 'lossySettings' | 'skippedJobs'> | undefined;
  readonly clock: Clock;
}

type Gauge = readonly [name: string, labels: Labels, value: number];

export const STATUS_INTERVAL_MS = 15_000;

/** Runs until `signal` aborts. A series that ends gets a staleness marker. */
export async function reportScrapeStatus(options: ScrapeStatusOptions, signal: AbortSignal): Promise<void> {
  const { hostId, onScrape, clock } = options;
  const agent = { ...labelsOfHost(hostId, ''), job: 'ringwatch-agent' };
  let previous = new Set<string>();
  while (!signal.aborted) {
    const timeMs = Math.floor(clock.nowMs());
    const samples = new HostSamples(hostId);
    for (const [name, labels, value] of listGauges(options))
      samples.add(formatSeriesKey(name, { ...agent, ...labels }), timeMs, value);
    const current = new Set(samples.keys);
    for (const key of previous) if (!current.has(key)) samples.add(key, timeMs, Number.NaN, true);
    previous = current;
    if (samples.size > 0) onScrape({ groups: listSamples(samples), metadata: [] });
    await sleep(clock, STATUS_INTERVAL_MS, signal);
  }
}

/** Except for the first, a gauge exists only while its condition holds. */
function* listGauges({ listSources, config }: ScrapeStatusOptions): Generator<Gauge> {
  if (config !== undefined) yield ['agent_scrape_config_valid', {}, Number(config.problem === undefined)];
  for (const setting of config?.lossySettings ?? []) yield ['agent_scrape_setting_ignored', { setting }, 1];
  for (const job of config?.skippedJobs ?? [])
    yield ['agent_scrape_job_skipped', { source: formatJobSource(job) }, 1];
  for (const { source, problems, isEmpty, skipReasons } of listSources()) {
    if (problems > 0) yield ['agent_discovery_problems', { source }, problems];
    if (isEmpty) yield ['agent_discovery_empty', { source }, 1];
    for (const reason of new Set(skipReasons)) {
      const targets = skipReasons.filter((each) => each === reason).length;
      yield ['agent_scrape_incomplete_targets', { source, reason }, targets];
    }
  }
}
