/**
 * Sends a reader's versions to every config-sync: after each change, and every {@link REPORT_INTERVAL_MS}.
 * Reports are advisory. A failure never affects readiness, and is logged at most once per hour.
 */
import { sleep, toFault, type Clock, type Logger } from '@ringwatch/kernel';
import { alignedDelayMs } from '@ringwatch/kernel/internal/cadence';
import type { ConfigReader } from '../config-reader.ts';
import { FAMILIES } from '../families.ts';
import { Wakeup } from '../wakeup.ts';
import { listRejections, summariseFamily, type VersionReport } from './version-report.ts';

export const REPORT_INTERVAL_MS = 10_000;
/** Rejections raise no event, so they are polled. */
const POLL_MS = 1_000;
const DEBOUNCE_MS = 100;
const RETRY_MS = 3_000;
const LOG_INTERVAL_MS = 3_600_000;

export interface VersionReporterOptions extends Pick<VersionReport, 'role' | 'name'> {
  readonly reader: Pick<ConfigReader, 'documents' | 'sources'> & {
    onChange(listener: () => void): () => void;
  };
  /** Resolves with the gRPC address of each config-sync. */
  readonly addresses: () => Promise<readonly string[]>;
  /** Must have a deadline. */
  readonly send: (address: string, report: VersionReport, signal: AbortSignal) => Promise<unknown>;
  readonly clock: Clock;
  readonly logger: Logger;
  readonly signal: AbortSignal;
}

/** Reports until the signal aborts. Never rejects. */
export async function reportVersions(options: VersionReporterOptions): Promise<void> {
  const { reader, clock, logger, signal } = options;
  const wakeup = new Wakeup(clock);
  let dueMs = -Infinity;
  let loggedMs = -Infinity;
  let lastRejections = '';
  const unsubscribe = reader.onChange(() => {
    dueMs = -Infinity;
    wakeup.wake();
  });
  while (!signal.aborted) {
    const rejections = JSON.stringify(listRejections(reader.sources));
    if (clock.monotonicMs() >= dueMs || rejections !== lastRejections) {
      lastRejections = rejections;
      dueMs = clock.monotonicMs() + REPORT_INTERVAL_MS;
      const detail = await sendToAll(options);
      if (detail !== undefined) dueMs = Math.min(dueMs, clock.monotonicMs() + RETRY_MS);
      if (detail !== undefined && !signal.aborted && clock.monotonicMs() - loggedMs >= LOG_INTERVAL_MS) {
        loggedMs = clock.monotonicMs();
        logger.info({ detail }, 'cannot report configuration versions to config-sync; retrying');
      }
    }
    await wakeup.wait(alignedDelayMs(clock, POLL_MS), signal);
    if (dueMs === -Infinity) await sleep(clock, DEBOUNCE_MS, signal);
  }
  unsubscribe();
}

/** Returns the first error, or undefined if every config-sync accepted the report. */
async function sendToAll(options: VersionReporterOptions): Promise<string | undefined> {
  try {
    const addresses = await options.addresses();
    if (addresses.length === 0) return undefined;
    const report = reportOf(options);
    const results = await Promise.allSettled(
      addresses.map((one) => options.send(one, report, options.signal)),
    );
    const failed = results.find((result) => result.status === 'rejected');
    return failed && String(failed.reason);
  } catch (error) {
    return toFault(error).detail;
  }
}

function reportOf({ role, name, reader: { documents, sources } }: VersionReporterOptions): VersionReport {
  // The Redis copy has no access rules, so a reader without Consul does not follow them.
  const hasConsul = sources.some(({ source }) => source === 'authority');
  const followed = FAMILIES.filter((family) => hasConsul || family !== 'access');
  const families = followed.map((family) => summariseFamily(family, documents));
  return { role, name, families, rejected: listRejections(sources) };
}
