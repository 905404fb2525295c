/**
 * Sends buffered samples to the brokers, oldest first and one request at a time, so that each series arrives
 * in order.
 *
 * 1. Samples are deleted from disk only when a broker has stored or permanently refused them.
 * 2. A failed request is retried with backoff until the buffer's limits drop its samples. That includes
 *    failures that an operator must repair, such as an expired token.
 * 3. Each cause is logged at once, and then at most once a minute.
 * 4. A batch with a request that is refused whole because of a clock or a token is held on disk. It is sent
 *    once more when the brokers store samples again.
 */
import { classifyRefusal, type PushedSamples, type SampleClient } from '@ringwatch/broker-client/internal';
import { backoffMs, toFault, type Clock, type Fault, type Logger } from '@ringwatch/kernel';
import { systemRandom } from '@ringwatch/kernel/system';
import { countListed, type ListedBatch } from '@ringwatch/samples';
import type { TakenRecords } from './buffer/segment-queue.ts';
import type { SampleBuffer } from './buffer/sample-buffer.ts';
import { ListedSender } from './listed-sender.ts';
import { isRepairable } from './repairable-refusals.ts';
import { SendLoop } from './send-loop.ts';

const LOG_INTERVAL_MS = 60_000;
const RETRY_BASE_MS = 250;
export const RETRY_MAX_MS = 10_000;
/** A refusal stays in {@link SampleShipper.problem} for this long, which spans several scrapes. */
export const REFUSAL_SHOWN_MS = 300_000;

interface Batch {
  readonly taken: TakenRecords<ListedBatch>;
  /** The number of requests in `taken` whose outcome is known. */
  sent: number;
  /** The failed attempts of the next request. */
  failures: number;
  mustHold: boolean;
}

export class SampleShipper {
  readonly counts = { stored: 0, refused: 0 };
  readonly #loop: SendLoop<Batch>;
  readonly #sender: ListedSender;
  /** The time of the last log line, by fault reason. */
  readonly #loggedMs = new Map<string, number>();
  #failure: string | undefined;
  #refusal: { readonly detail: string; readonly atMs: number } | undefined;

  constructor(
    private readonly buffer: SampleBuffer,
    client: Pick<SampleClient, 'send'>,
    private readonly clock: Clock,
    private readonly logger: Logger,
  ) {
    this.#sender = new ListedSender(client);
    this.#loop = new SendLoop({
      clock,
      inFlightMax: 1,
      pausesForRetry: true,
      take: () => this.#take(),
      onUnreadable: (error) => logger.error({ error }, 'buffered samples cannot be read and are lost'),
      send: (batch, signal) => this.#send(batch, signal),
    });
  }

  /** Why samples are not being stored, if they are not. */
  get problem(): string | undefined {
    const { detail, atMs = 0 } = this.#refusal ?? {};
    return this.#failure ?? (this.clock.monotonicMs() - atMs < REFUSAL_SHOWN_MS ? detail : undefined);
  }

  /** Whether the last request failed, so that samples wait on disk. */
  get isFailing(): boolean {
    return this.#failure !== undefined;
  }

  /** Sends waiting samples. Call it after every append. */
  pump(): void {
    this.#loop.pump();
  }

  /**
   * Sends the waiting samples before a stop, within the limits of {@link SendLoop.drain}. Any failure except
   * backpressure ends it, so that unreachable brokers do not delay the stop.
   */
  drain(): Promise<void> {
    return this.#loop.drain(() => this.buffer.waiting);
  }

  /** Cancels the request in flight. Its samples stay on disk for the next process. */
  async close(): Promise<void> {
    this.#loop.close();
    await this.#loop.settled();
  }

  #take(): Batch | undefined {
    const taken = this.buffer.take();
    return taken && { taken, sent: 0, failures: 0, mustHold: false };
  }

  async #send(batch: Batch, signal: AbortSignal): Promise<void> {
    const { taken } = batch;
    for (const request of taken.contents.slice(batch.sent)) {
      if (signal.aborted || taken.isDropped()) return;
      try {
        const pushed = await this.#sender.send(request, signal);
        const { written, firstFault } = pushed;
        if (written > 0) this.buffer.release();
        else if (!taken.isLastAttempt && firstFault !== undefined && isRepairable(firstFault))
          batch.mustHold = true;
        this.#count(pushed, batch);
      } catch (error) {
        if (signal.aborted) return;
        const fault = toFault(error);
        if (fault.code !== 'invalid_argument') {
          this.#retry(batch, fault);
          return;
        }
        const refused = countListed(request.groups);
        this.#count({ written: 0, refused, firstFault: fault }, batch);
      }
      batch.sent++;
      batch.failures = 0;
    }
    try {
      if (batch.mustHold) taken.hold();
      else taken.done();
    } catch (error) {
      this.logger.error({ error }, 'cannot delete acknowledged samples from the buffer');
    }
  }

  #retry(batch: Batch, fault: Fault): void {
    this.#failure = fault.detail;
    this.#warn(fault, { detail: this.#failure }, 'cannot send samples; they stay in the disk buffer');
    const delayMs = backoffMs(systemRandom, batch.failures, RETRY_BASE_MS, RETRY_MAX_MS);
    const requestedMs = Math.min(fault.retryAfterMs ?? 0, RETRY_MAX_MS);
    batch.failures++;
    this.#loop.retry(batch, Math.max(delayMs, requestedMs));
    if (classifyRefusal(fault) !== 'backpressure') this.#loop.abandonDrain();
  }

  #count({ written, refused, firstFault }: PushedSamples, { mustHold }: Batch): void {
    if (this.#failure !== undefined) this.logger.info({}, 'brokers accept samples again');
    this.#failure = undefined;
    this.counts.stored += written;
    this.counts.refused += refused;
    if (firstFault === undefined) return;
    const detail = describeRefusal(firstFault);
    this.#refusal = { detail, atMs: this.clock.monotonicMs() };
    const outcome = mustHold ? 'are kept for one more attempt' : 'are dropped';
    this.#warn(firstFault, { detail, samples: refused }, `brokers refused samples, which ${outcome}`);
  }

  #warn({ reason }: Fault, fields: object, message: string): void {
    const nowMs = this.clock.monotonicMs();
    if (nowMs - (this.#loggedMs.get(reason) ?? Number.NEGATIVE_INFINITY) < LOG_INTERVAL_MS) return;
    this.#loggedMs.set(reason, nowMs);
    this.logger.warn({ reason, ...fields }, message);
  }
}

function describeRefusal({ reason, detail }: Fault): string {
  if (reason !== 'host_not_permitted') return detail;
  const cause = "A target's series belong to the host in its host_name or instance label";
  const remedy =
    "allow that host in the agent's token or certificate, or scrape the target through localhost";
  return `${detail}. ${cause}: ${remedy}`;
}
