/** Writes one report per host and second with `broker-client`, and records the acknowledgements. */
import assert from 'node:assert/strict';
import { IngestStream, reportOf, type IngestStreamOptions } from '@ringwatch/broker-client';
import type { RangeSeconds } from './judge.ts';

export const METRIC = 'trial_second';

export function nowSeconds(): number {
  return Math.floor(Date.now() / 1_000);
}

export class Sender {
  readonly ledger: ReadonlyMap<string, number[]>;
  readonly #options: IngestStreamOptions;
  #stream: IngestStream;
  #nextSecond = nowSeconds();

  constructor(hosts: readonly string[], options: IngestStreamOptions) {
    this.ledger = new Map(hosts.map((host) => [host, []]));
    this.#options = options;
    this.#stream = new IngestStream(options);
  }

  get broker(): string | undefined {
    const { state } = this.#stream;
    return state.kind === 'connected' ? state.broker : undefined;
  }

  /** Returns to the preferred broker. */
  reconnect(): void {
    this.#stream.close();
    this.#stream = new IngestStream(this.#options);
  }

  /** Sends the backlog, as an agent does. @returns false if no report is due. */
  async sendDue(): Promise<boolean> {
    const range = { first: this.#nextSecond, last: nowSeconds() };
    if (range.last < range.first) return false;
    await this.send(range);
    this.#nextSecond = range.last + 1;
    return true;
  }

  async send({ first, last }: RangeSeconds): Promise<void> {
    const seconds = Array.from({ length: last - first + 1 }, (_, i) => first + i);
    const reports = seconds.flatMap((timestamp) =>
      Array.from(this.ledger.keys(), (hostId) =>
        reportOf({ hostId, timestamp, intervalMs: 1_000, metrics: { [METRIC]: timestamp } }),
      ),
    );
    const { refusals } = await this.#stream.send(reports);
    assert(refusals.length === 0, `${refusals.length} reports were refused: ${refusals[0]?.fault.detail}`);
    for (const acknowledged of this.ledger.values()) acknowledged.push(...seconds);
  }
}
