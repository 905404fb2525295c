/**
 * Sends buffered samples to the brokers, oldest first and one request at a time, so that each series arrives
 * in order.
 *
 * 1. Samples are deleted from disk only when a broker has stored or permanently refused them.
 * 2. A failed request is retried with backoff until the buffer's limits drop its samples. That includes
 *    failures that an operator must repair, such as an expired token or a cluster that is not finalised.
 * 3. Each cause is logged at once, and then at most once a minute.
 */
import type { PushedSamples, SampleClient } from '@ringwatch/broker-client/internal';
import { backoffMs, sleep, toFault, type Clock, type Fault, type Logger } from '@ringwatch/kernel';
import { systemRandom } from '@ringwatch/kernel/system';
import type { TakenRecords } from './buffer/segment-queue.ts';
import type { SampleBuffer } from './buffer/sample-buffer.ts';

const LOG_INTERVAL_MS = 60_000;
const RETRY_BASE_MS = 250;
export const RETRY_MAX_MS = 10_000;
/** A refusal stays in {@link SampleShipper.problem} for this long, which spans several scrapes. */
export const REFUSAL_SHOWN_MS = 300_000;

export class SampleShipper {
  readonly counts = { stored: 0, refused: 0 };
  readonly #stop = new AbortController();
  /** The time of the last log line, by fault reason. */
  readonly #loggedMs = new Map<string, number>();
  #sending: Promise<void> | undefined;
  #failure: string | undefined;
  #refusal: { readonly detail: string; readonly atMs: number } | undefined;

  constructor(
    private readonly buffer: SampleBuffer,
    private readonly client: Pick<SampleClient, 'send'>,
    private readonly clock: Clock,
    private readonly logger: Logger,
  ) {}

  /** Why samples are not being stored, if they are not. */
  get problem(): string | undefined {
    const { detail, atMs = 0 } = this.#refusal ?? {};
    return this.#failure ?? (this.clock.monotonicMs() - atMs < REFUSAL_SHOWN_MS ? detail : undefined);
  }

  /** Sends waiting samples. Call it after every append. */
  pump(): void {
    if (this.#sending !== undefined || this.#stop.signal.aborted) return;
    try {
      const taken = this.buffer.take();
      if (taken === undefined) return;
      this.#sending = this.#deliver(taken).then(() => {
        this.#sending = undefined;
        this.pump();
      });
    } catch (error) {
      this.logger.error({ error }, 'buffered samples cannot be read and are lost');
    }
  }

  /** Cancels the request in flight. Its samples stay on disk for the next process. */
  async close(): Promise<void> {
    this.#stop.abort();
    await this.#sending;
  }

  async #deliver(taken: TakenRecords<Buffer>): Promise<void> {
    for (const batch of taken.contents) if (!(await this.#send(batch, taken))) return;
    try {
      taken.done();
    } catch (error) {
      this.logger.error({ error }, 'cannot delete acknowledged samples from the buffer');
    }
  }

  /** @returns false if the batch was abandoned before its outcome was known. */
  async #send(batch: Buffer, taken: TakenRecords<Buffer>): Promise<boolean> {
    const { signal } = this.#stop;
    for (let attempt = 0; !signal.aborted && !taken.isDropped(); attempt++) {
      try {
        this.#count(await this.client.send(batch, signal));
        return true;
      } catch (error) {
        if (signal.aborted) break;
        const fault = toFault(error);
        if (fault.code === 'invalid_argument') {
          const refused = Math.ceil(taken.items / taken.contents.length);
          this.#count({ written: 0, refused, firstFault: fault });
          return true;
        }
        this.#failure = describeFailure(fault);
        this.#warn(fault, { detail: this.#failure }, 'cannot send samples; they stay in the disk buffer');
        const delayMs = backoffMs(systemRandom, attempt, RETRY_BASE_MS, RETRY_MAX_MS);
        await sleep(this.clock, Math.max(delayMs, Math.min(fault.retryAfterMs ?? 0, RETRY_MAX_MS)), signal);
      }
    }
    return false;
  }

  #count({ written, refused, firstFault }: PushedSamples): void {
    if (this.#failure !== undefined) this.logger.info({}, 'brokers accept samples again');
    this.#failure = undefined;
    this.counts.stored += written;
    this.counts.refused += refused;
    if (firstFault === undefined) return;
    const detail = describeRefusal(firstFault);
    this.#refusal = { detail, atMs: this.clock.monotonicMs() };
    this.#warn(firstFault, { detail, samples: refused }, 'brokers refused samples, which are dropped');
  }

  #warn({ reason }: Fault, fields: object, message: string): void {
    const nowMs = this.clock.monotonicMs();
    if (nowMs - (this.#loggedMs.get(reason) ?? Number.NEGATIVE_INFINITY) < LOG_INTERVAL_MS) return;
    this.#loggedMs.set(reason, nowMs);
    this.logger.warn({ reason, ...fields }, message);
  }
}

function describeFailure({ code, detail }: Fault): string {
  if (code !== 'unimplemented') return detail;
  return 'the brokers are too old to store samples; upgrade all brokers and run ringwatch finalise';
}

function describeRefusal({ reason, detail }: Fault): string {
  if (reason !== 'host_not_permitted') return detail;
  const cause = "A target's series belong to the host in its instance label";
  const remedy =
    "allow that host in the agent's token or certificate, or scrape the target through localhost";
  return `${detail}. ${cause}: ${remedy}`;
}
