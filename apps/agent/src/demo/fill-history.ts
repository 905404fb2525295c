/** Connects the demo history to the brokers. It has its own stream and bypasses the disk buffer. */
import { BrokerQueries, IngestStream, type IngestStreamOptions } from '@ringwatch/broker-client';
import { sleep, toFault, type Clock, type Logger } from '@ringwatch/kernel';
import { DEFAULT_LIMITS } from '@ringwatch/metrics';
import type { AgentConfig } from '../config.ts';
import { sendDemoHistory } from './demo-history.ts';

export interface FillOptions extends Pick<IngestStreamOptions, 'brokers' | 'credentials'> {
  readonly config: AgentConfig;
  readonly clock: Clock;
  readonly logger: Logger;
  /** True once the brokers have stored live reports. */
  isReporting(): boolean;
}

/** The history starts this long after the first live reports, so that the first charts load undisturbed. */
const START_DELAY_MS = 2_000;

/** Sends the history that ends now. Call it before the first live report. Errors are logged, not thrown. */
export async function fillDemoHistory(options: FillOptions, signal: AbortSignal): Promise<void> {
  const { config, brokers, credentials, clock, logger } = options;
  if (config.demo === 0 || config.demoHistoryMs === 0) return;
  const end = Math.floor(clock.nowMs() / 1_000) + 1;
  const start = end - config.demoHistoryMs / 1_000;
  while (!signal.aborted && !options.isReporting()) await sleep(clock, START_DELAY_MS, signal);
  await sleep(clock, START_DELAY_MS, signal);
  if (signal.aborted) return;
  const queries = new BrokerQueries({ brokers, credentials });
  const { hostId: key, directWrites } = config;
  const sink = new IngestStream({ brokers, credentials, key, directWrites, clock, logger });
  const close = (): void => sink.close();
  signal.addEventListener('abort', close);
  const hasReports = async (hostId: string): Promise<boolean> => {
    // The last second may already have live reports.
    const when = { $case: 'range', value: { start: start - 1, end: end - 1 } } as const;
    try {
      const { reports } = await queries.getMetrics({ hostId, when, metrics: [], limit: 1 }, { signal });
      return reports.length > 0;
    } catch (error) {
      if (toFault(error).code === 'not_found') return false;
      throw error;
    }
  };
  try {
    const refused = await sendDemoHistory(
      { hosts: config.demo, start, end, ageMaxMs: DEFAULT_LIMITS.pastMaxMs, sink, clock, hasReports },
      signal,
    );
    if (refused > 0) logger.warn({ refused }, 'the brokers refused part of the demo history');
  } catch (error) {
    if (!signal.aborted) logger.warn({ error }, 'cannot send the demo history');
  } finally {
    signal.removeEventListener('abort', close);
    close();
    queries.close();
  }
}
