/**
 * Sends a reader's versions to every config-sync: after each change, and every {@link REPORT_INTERVAL_MS}.
 * The last report says that the process has stopped, so that no write waits for it.
 * Reports are advisory. A failure never affects readiness, and is logged at most once per hour.
 */
import { alignedDelayMs, sleep, toFault, type Clock, type Logger } from '@ringwatch/kernel';
import type { ConfigReader } from '../config-reader.ts';
import { FAMILIES } from '../families.ts';
import { Wakeup } from '../wakeup.ts';
import { listRejections, summariseFamily, type VersionReport } from './version-report.ts';

export const REPORT_INTERVAL_MS = 10_000;
/** Rejections raise no event, so they are polled. */
const POLL_MS = 1_000;
const DEBOUNCE_MS = 100;
const RETRY_MS = 3_000;
/** The longest time by which the last report delays a shutdown. */
export const STOP_TIMEOUT_MS = 1_000;
const LOG_INTERVAL_MS = 3_600_000;

export interface VersionReporterOptions extends Pick<VersionReport, 'role' | 'name'> {
  readonly reader: Pick<ConfigReader, 'documents' | 'sources'> & {
    onChange(listener: () => void): () => void;
  };
  /** Resolves with the gRPC address of each config-sync. */
  readonly addresses: () => Promise<readonly string[]>;
  /** Must have a deadline, and end when the signal aborts. */
  readonly send: (address: string, report: VersionReport, signal: AbortSignal) => Promise<unknown>;
  /** Receives the outcome of each attempt that had an address. */
  readonly onResult?: (isReachable: boolean) => void;
  readonly clock: Clock;
  readonly logger: Logger;
  /** Aborts when the process no longer serves requests. */
  readonly signal: AbortSignal;
}

/** Reports until the signal aborts, and then reports the stop. Never rejects. */
export async function reportVersions(options: VersionReporterOptions): Promise<void> {
  const { reader, clock, logger, signal } = options;
  const wakeup = new Wakeup(clock);
  let dueMs = -Infinity;
  let loggedMs = -Infinity;
  let lastRejections = '';
  let addresses: readonly string[] = [];
  const unsubscribe = reader.onChange(() => {
    dueMs = -Infinity;
    wakeup.wake();
  });
  while (!signal.aborted) {
    const rejections = JSON.stringify(listRejections(reader.sources));
    if (clock.monotonicMs() >= dueMs || rejections !== lastRejections) {
      lastRejections = rejections;
      dueMs = clock.monotonicMs() + REPORT_INTERVAL_MS;
      let detail: string | undefined;
      try {
        addresses = await options.addresses();
        detail = await sendToAll(options, addresses, reportOf(options), signal);
        if (addresses.length > 0) options.onResult?.(detail === undefined);
      } catch (error) {
        detail = toFault(error).detail;
      }
      // A config-sync that starts later must be found soon, or this process looks unconfigured.
      if (detail !== undefined || addresses.length === 0)
        dueMs = Math.min(dueMs, clock.monotonicMs() + RETRY_MS);
      if (detail !== undefined && !signal.aborted && clock.monotonicMs() - loggedMs >= LOG_INTERVAL_MS) {
        loggedMs = clock.monotonicMs();
        logger.info({ detail }, 'cannot report configuration versions to config-sync; retrying');
      }
    }
    await wakeup.wait(alignedDelayMs(clock, POLL_MS), signal);
    if (dueMs === -Infinity) await sleep(clock, DEBOUNCE_MS, signal);
  }
  unsubscribe();
  await reportStop(options, addresses);
}

/** Makes one attempt at the last known addresses. After a failure, the consumer turns silent later. */
async function reportStop(options: VersionReporterOptions, addresses: readonly string[]): Promise<void> {
  const timeout = new AbortController();
  const cancel = options.clock.after(STOP_TIMEOUT_MS, () => timeout.abort());
  await sendToAll(options, addresses, { ...reportOf(options), stopped: true }, timeout.signal);
  cancel();
}

/** Returns the first error, or undefined if every config-sync accepted the report. */
async function sendToAll(
  { send }: VersionReporterOptions,
  addresses: readonly string[],
  report: VersionReport,
  signal: AbortSignal,
): Promise<string | undefined> {
  const results = await Promise.allSettled(addresses.map((one) => send(one, report, signal)));
  const failed = results.find((result) => result.status === 'rejected');
  return failed && String(failed.reason);
}

function reportOf({ role, name, reader: { documents, sources } }: VersionReporterOptions): VersionReport {
  // The Redis copy has no access rules, so a reader without Consul does not follow them.
  const hasConsul = sources.some(({ source }) => source === 'authority');
  const followed = FAMILIES.filter((family) => hasConsul || family !== 'access');
  const families = followed.map((family) => summariseFamily(family, documents));
  return { role, name, families, rejected: listRejections(sources) };
}
