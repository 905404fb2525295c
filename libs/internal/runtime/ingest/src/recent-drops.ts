/** Remembers which senders lost data recently, and why, so that a metric and an alert can name them. */
import type { Clock, Fault, Logger } from '@ringwatch/kernel';
import type { SampleRequest } from '@ringwatch/samples';
import type { IngestResult } from './ingest-result.ts';
import type { SampleResult } from './sample-writer.ts';

/** Longer than the built-in alerts last after a drop. */
const KEPT_MS = 10 * 60_000;
const SENDERS_PER_REASON_MAX = 10;
/** Stands for the senders beyond that limit. */
const OTHER_SENDERS = '(others)';
/** Keeps the key of a self-reported series below its limit of 512 bytes, also in UTF-8. */
const LABEL_BYTES_MAX = 100;
/** A response follows the refusal that caused it within this time. */
const RESPONSE_DELAY_MS_MAX = 1_000;

export interface Drop {
  /** A fault reason, a kind of unsupported data, `resource_collision`, or `http_STATUS` for a request. */
  readonly reason: string;
  readonly sender: string;
  /** The first affected metric, or '' if it is unknown. */
  readonly metric: string;
  /** The time of the latest drop, in Unix milliseconds. */
  lastMs: number;
}

export class RecentDrops {
  #drops: Drop[] = [];

  constructor(
    private readonly clock: Pick<Clock, 'nowMs'>,
    private readonly logger: Logger,
  ) {}

  list(): readonly Drop[] {
    const sinceMs = this.clock.nowMs() - KEPT_MS;
    this.#drops = this.#drops.filter(({ lastMs }) => lastMs > sinceMs);
    return this.#drops;
  }

  recordReports({ refusals }: IngestResult, sender: string): void {
    const refusal = refusals.find(({ fault }) => !isResent(fault));
    if (refusal !== undefined) this.#record(refusal.fault.reason, sender, '', refusal.fault.detail);
  }

  /** Exemplars are no drop, because their samples are stored. */
  recordSamples({ firstFault, histograms }: SampleResult, request: SampleRequest, sender: string): void {
    if (firstFault !== undefined) this.#record(firstFault.reason, sender, '', firstFault.detail);
    if (histograms?.firstFault !== undefined) {
      const metric = request.histograms?.invalidMetric ?? '';
      this.#record('native_histogram', sender, metric, histograms.firstFault.detail);
    }
  }

  /** Records that several OTLP senders wrote the same series. */
  recordCollision({ metric, detail }: { metric: string; detail: string }, sender: string): void {
    this.#record('resource_collision', sender, metric, detail);
  }

  /** Records a rejected request, unless the write path has just recorded a more specific reason. */
  recordResponse(status: number, sender: string): void {
    if (status < 400 || status >= 500) return;
    const sinceMs = this.clock.nowMs() - RESPONSE_DELAY_MS_MAX;
    const names = [shortenLabel(sender), OTHER_SENDERS];
    const isExplained = this.#drops.some((drop) => names.includes(drop.sender) && drop.lastMs >= sinceMs);
    if (!isExplained) this.#record(`http_${status}`, sender, '');
  }

  #record(reason: string, fullSender: string, metric: string, detail?: string): void {
    const ofReason = this.list().filter((drop) => drop.reason === reason);
    const name = shortenLabel(fullSender);
    const isNamed =
      ofReason.length < SENDERS_PER_REASON_MAX || ofReason.some(({ sender }) => sender === name);
    const sender = isNamed ? name : OTHER_SENDERS;
    const lastMs = this.clock.nowMs();
    const known = ofReason.find((drop) => drop.sender === sender);
    if (known !== undefined) {
      known.lastMs = lastMs;
      return;
    }
    const drop = { reason, sender, metric: shortenLabel(metric) };
    this.#drops.push({ ...drop, lastMs });
    this.logger.warn({ ...drop, detail }, 'data of a sender was not stored');
  }
}

/** A sender retries a report that met an outage, and resends the keys of a schema that a broker lacks. */
function isResent({ code, reason }: Fault): boolean {
  return code === 'unavailable' || code === 'deadline_exceeded' || reason === 'unknown_schema';
}

/** Shortens a sender's text for a label of a self-report, and replaces the characters that need escapes. */
export function shortenLabel(text: string): string {
  const start = Buffer.from(text).toString('utf8', 0, LABEL_BYTES_MAX);
  return start.replaceAll(/[\p{Cc}"\\]/gu, '?');
}
