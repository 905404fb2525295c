/** Loads scraping on demand, so that an agent without targets does not pay for it in memory. */
import { sleep, toFault } from '@ringwatch/kernel';
import { isBlankFile } from '@ringwatch/kernel/system';
import { enableCompilers, governHeaps, type ServiceProcess } from '@ringwatch/service';
import type { AgentConfig } from '../config.ts';
import { needsScraping } from './scrape-fields.ts';
import type { Scraping, ScrapingOptions } from './scraping.ts';

const POLL_MS = 2_000;

/** The state of scraping. Its members are undefined until scraping has started. */
export interface ScrapingState {
  readonly delivery: Scraping['delivery'] | undefined;
  readonly replacesAliases: boolean | undefined;
}

/** @throws {Fault} for an invalid flag or `prometheus.yml`. */
export async function openScraping(
  { lifecycle, metrics, readiness }: ServiceProcess<AgentConfig>,
  options: ScrapingOptions,
): Promise<ScrapingState> {
  const { config, clock, logger } = options;
  const { signal } = lifecycle;
  let scraping: Scraping | undefined;
  const preferCpu = (): void => {
    if (config.demo > 0) return; // The process is tuned for CPU already.
    enableCompilers();
    signal.addEventListener('abort', governHeaps(0));
  };
  const start = async (): Promise<void> => {
    const loaded = await import('./scraping.ts');
    if (signal.aborted) return;
    scraping = new loaded.Scraping(options, preferCpu);
    scraping.publish(metrics, readiness);
    await scraping.start(config, clock);
  };
  const startWhenFilled = async (path: string): Promise<void> => {
    while (!signal.aborted && (await isBlankFile(path))) await sleep(clock, POLL_MS, signal);
    if (!signal.aborted) await start();
  };
  lifecycle.on('drain', 'scraping', () => scraping?.close());
  if (needsScraping(config)) await start();
  else if (config.optionalScrapeFile !== undefined)
    startWhenFilled(config.optionalScrapeFile).catch((error: unknown) => {
      const { detail } = toFault(error);
      logger.error({ detail }, 'cannot start scraping; correct the cause, and restart the agent');
      readiness.set('targets', 'degraded', detail);
    });
  return {
    get delivery() {
      return scraping?.delivery;
    },
    get replacesAliases() {
      return scraping?.replacesAliases;
    },
  };
}
