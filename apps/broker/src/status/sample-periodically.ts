import { alignedDelayMs, sleep, toFault, type Clock, type Logger } from '@ringwatch/kernel';

const SAMPLE_EVERY_MS = 5_000;

export interface SamplingContext {
  readonly clock: Clock;
  readonly logger: Logger;
  /** Ends the sampling. */
  readonly signal: AbortSignal;
}

/**
 * Runs `sample` now and then periodically, for metrics that need I/O. A scrape reads the last sample, so it
 * never waits for a stalled disk or server.
 */
export async function samplePeriodically(
  { clock, logger, signal }: SamplingContext,
  sample: () => Promise<void>,
): Promise<void> {
  while (!signal.aborted) {
    await sample().catch((error: unknown) =>
      logger.debug({ fault: toFault(error).message }, 'cannot sample metrics'),
    );
    await sleep(clock, alignedDelayMs(clock, SAMPLE_EVERY_MS), signal);
  }
}
