/** Sends the state of an agent's targets to a broker: periodically, and soon after a change. */
import { promisify } from 'node:util';
import { gzip } from 'node:zlib';
import { sleep, toFault, type Clock, type Logger } from '@ringwatch/kernel';
import { REPORT_BYTES_MAX, REPORT_GZIP_BYTES_MAX, type TargetReport } from './target-report.ts';

export interface TargetReportOptions {
  /** Changes with the set of targets and with their health. */
  readonly revision: () => number;
  readonly report: () => TargetReport;
  readonly send: (data: Buffer) => Promise<unknown>;
  readonly clock: Clock;
  readonly logger: Logger;
}

const INTERVAL_MS = 15_000;
const CHECK_MS = 1_000;
/** Bounds the cost of a large set of targets that changes all the time. */
const PAUSE_MS_PER_TARGET = 1;

/** Runs until `signal` aborts. Never rejects. */
export async function reportTargets(options: TargetReportOptions, signal: AbortSignal): Promise<void> {
  const { clock, logger } = options;
  let loggedReason: string | undefined;
  while (!signal.aborted) {
    const revision = options.revision();
    const report = options.report();
    try {
      await options.send(await encodeReport(report));
    } catch (error) {
      const { code, reason, detail } = toFault(error);
      // The samples of an agent report unreachable brokers already.
      if (code !== 'unavailable' && reason !== loggedReason && !signal.aborted)
        logger.warn({ detail }, 'cannot report the state of the targets; scraping continues');
      loggedReason = reason;
    }
    const dueMs = clock.monotonicMs() + INTERVAL_MS;
    do await sleep(clock, CHECK_MS + PAUSE_MS_PER_TARGET * report.active.length, signal);
    while (!signal.aborted && options.revision() === revision && clock.monotonicMs() < dueMs);
  }
}

/** A report that is too large loses its discovered labels, and then targets, healthy ones first. */
export async function encodeReport(full: TargetReport): Promise<Buffer> {
  let data = await compress(full);
  if (data !== undefined) return data;
  const dropped = full.dropped.map((job) => ({ ...job, listed: [] }));
  const active = full.active
    .map((target) => ({ ...target, discoveredLabels: {} }))
    .sort((a, b) => Number(a.health === 'up') - Number(b.health === 'up'));
  for (let count = active.length; data === undefined; count = Math.floor(count / 2)) {
    const problem =
      `${count} of ${active.length} targets are listed, without discovered labels; ` +
      'divide them among several agents';
    data = await compress(
      count === 0
        ? { active: [], dropped: [], problems: [problem] }
        : { active: active.slice(0, count), dropped, problems: [problem, ...full.problems] },
    );
  }
  return data;
}

async function compress(report: TargetReport): Promise<Buffer | undefined> {
  const json = Buffer.from(JSON.stringify(report));
  if (json.length > REPORT_BYTES_MAX) return undefined;
  const data = await promisify(gzip)(json);
  return data.length > REPORT_GZIP_BYTES_MAX ? undefined : data;
}
