/** Late data whose windows have settled, so that the brokers seal history blocks while the faults occur. */
import type { ChildApp } from '@ringwatch/testing';
import { BrokerReader } from '../ageing/broker-reader.ts';
import { checkHours, checkSamples, waitForBlocks } from '../ageing/fleet-checks.ts';
import { FleetFeed } from '../ageing/fleet-feed.ts';
import { FleetModel, floorTo, HOUR_MS, MINUTE_MS } from '../ageing/fleet-model.ts';
import { scrape } from '../scrape.ts';
import { until } from '../until.ts';

/**
 * Each of six embedded stores must hold some hosts. In Redis, the brokers visit each of a trial's short
 * windows up to the present, so its history is smaller and younger.
 */
const FLEETS = { embedded: { hosts: 24, ageMs: 22 * HOUR_MS }, redis: { hosts: 4, ageMs: 6.5 * HOUR_MS } };
/** A broker accepts data up to a day old, and seals it from an age of 150 minutes. */
const AGE_MS_MIN = 3 * HOUR_MS;
/** The first part has a whole hour. */
const PART_MS = { first: 70 * MINUTE_MS, later: 10 * MINUTE_MS };
const SIZE_METRICS = ['ringwatch_history_block_bytes', 'ringwatch_bucket_bytes'];

function createFeed(hosts: number, timeMs: number): FleetFeed {
  return new FleetFeed(new FleetModel({ hosts, gauges: 1, startMs: floorTo(timeMs, HOUR_MS) }));
}

export class SettledHistory {
  readonly #hosts: number;
  #feed: FleetFeed;

  constructor(store: keyof typeof FLEETS) {
    this.#hosts = FLEETS[store].hosts;
    this.#feed = createFeed(this.#hosts, Date.now() - FLEETS[store].ageMs);
  }

  get isEmpty(): boolean {
    const { startMs, endMs } = this.#feed.sent;
    return startMs === endMs;
  }

  /** Gives up the parts in a Redis that the trial destroys. The next part starts in a later hour. */
  forget(): void {
    if (!this.isEmpty) this.#feed = createFeed(this.#hosts, this.#feed.sent.endMs + HOUR_MS);
  }

  /** Sends the next part, and retries while the broker has no leader or no room. */
  async extend(broker: ChildApp): Promise<void> {
    const endMs = this.#feed.sent.endMs + (this.isEmpty ? PART_MS.first : PART_MS.later);
    if (endMs > Date.now() - AGE_MS_MIN) return;
    let problem: unknown;
    const trySend = async (): Promise<boolean> => {
      await this.#feed.sendUntil(broker, endMs).catch((error: unknown) => {
        problem = error;
      });
      return this.#feed.sent.endMs === endMs;
    };
    await until('the settled history', trySend).catch((error: Error) => {
      throw new Error(`${error.message}: ${String(problem)}`);
    });
  }

  /**
   * Waits until blocks hold all parts, and compares them on each broker.
   * @returns a description of the result.
   * @throws if a value is missing or altered, or the blocks are missing.
   */
  async check(brokers: readonly ChildApp[]): Promise<string> {
    const { model, sent } = this.#feed;
    let values = 0;
    const sizes: number[] = [];
    let sharedBytes = 0;
    for (const broker of brokers) {
      await BrokerReader.with(broker, async (reader) => {
        await waitForBlocks(reader, sent);
        values = await checkSamples(reader, model, sent);
        await checkHours(reader, model, sent);
      });
      const [own = 0, shared = 0] = await scrape(broker.http, ...SIZE_METRICS);
      sizes.push(own);
      sharedBytes += shared;
    }
    if (sharedBytes > 0) return `all ${values} settled values are in Redis blocks of ${sharedBytes} bytes`;
    const blocks = `history blocks of ${sizes.join(' + ')} bytes`;
    if (sizes.includes(0)) throw new Error(`a broker has no blocks: ${blocks}`);
    return `all ${values} settled values are in ${blocks}`;
  }
}
