/**
 * Writes rounds of samples with remote_write, and of reports with HTTP. A value follows from its round and
 * its series, so the times of the acknowledged rounds determine the result of a query.
 */
import { setTimeout as delay } from 'node:timers/promises';
import { requestOf } from '../json-request.ts';
import { encodeWriteRequest } from '../prometheus/remote-write.ts';

/** Enough hosts to reach most of the 16 partitions. */
const HOSTS = 32;
const SHARDS = 10;
/** A quarter of a second is exact in Unix seconds. */
const ROUND_MS = 250;
const RETRY_MS = 100;
const ACKNOWLEDGED_WITHIN_MS = 15_000;

export const IMPORTED_METRIC = 'numbered_sample';
export const REPORTED_METRIC = 'numbered_report';

export interface NumberedSeries {
  /** The host id, which is also the label `instance`. */
  readonly instance: string;
  readonly shard: string;
  readonly valueAt: (round: number) => number;
}

export const IMPORTED_SERIES = numberedSeries('imported', SHARDS);
export const REPORTED_SERIES = numberedSeries('reporting', 1);

function numberedSeries(prefix: string, shards: number): readonly NumberedSeries[] {
  const count = HOSTS * shards;
  return Array.from({ length: count }, (_, i) => ({
    instance: `${prefix}-${i % HOSTS}`,
    shard: String(Math.floor(i / HOSTS)),
    valueAt: (round) => 1 + round * count + i,
  }));
}

export class NumberedWrites {
  /** The timestamp of each acknowledged round, in Unix milliseconds, ascending. */
  readonly timesMs: number[] = [];
  /** The number of requests that were repeated, by cause. */
  readonly retries = { unavailable: 0, disconnected: 0 };
  readonly #brokers: readonly string[];
  #requests = 0;

  /** @param brokers the HTTP URLs, which get requests in turn. */
  constructor(brokers: readonly string[]) {
    this.#brokers = brokers;
  }

  /** Writes the next round at its time. @throws unless all its data is acknowledged. */
  async writeRound(): Promise<void> {
    const round = this.timesMs.length;
    const previousMs = this.timesMs.at(-1) ?? 0;
    const timeMs = Math.max(previousMs + ROUND_MS, Math.floor(Date.now() / ROUND_MS) * ROUND_MS);
    await delay(Math.max(0, timeMs - Date.now()));
    await Promise.all([this.#writeSamples(round, timeMs), this.#writeReports(round, timeMs)]);
    this.timesMs.push(timeMs);
  }

  async #writeSamples(round: number, timeMs: number): Promise<void> {
    const series = IMPORTED_SERIES.map(({ instance, shard, valueAt }) => ({
      labels: { __name__: IMPORTED_METRIC, job: 'numbered', instance, shard },
      timesMs: [timeMs],
      values: [valueAt(round)],
    }));
    const headers = { 'content-type': 'application/x-protobuf', 'content-encoding': 'snappy' };
    const init = { method: 'POST', headers, body: encodeWriteRequest(series) };
    await this.#post('/api/v1/write', init, () => []);
  }

  async #writeReports(round: number, timeMs: number): Promise<void> {
    const reports = REPORTED_SERIES.map(({ instance, valueAt }) => ({
      hostId: instance,
      timestamp: timeMs / 1_000,
      metrics: { [REPORTED_METRIC]: valueAt(round) },
    }));
    await this.#post('/api/v1/reports', requestOf('POST', reports), rejectionCodesOf);
  }

  /**
   * Repeats a request on the next broker after a connection failure or the code `unavailable` (status 503),
   * as the ingest API requires of senders.
   * @param codesOf returns the codes of the items that a successful response rejects.
   * @throws on any other failure.
   */
  async #post(path: string, init: RequestInit, codesOf: (text: string) => string[]): Promise<void> {
    const signal = AbortSignal.timeout(ACKNOWLEDGED_WITHIN_MS);
    let outcome = 'no response';
    while (!signal.aborted) {
      const url = `${this.#brokers[this.#requests % this.#brokers.length]}${path}`;
      this.#requests++;
      const response = await tryFetch(url, { ...init, signal });
      if (response === undefined) {
        this.retries.disconnected++;
      } else {
        const { ok, status, text } = response;
        const codes = ok ? codesOf(text) : [];
        if (ok && codes.length === 0) return;
        outcome = `POST ${url} returned ${status}: ${text}`;
        const isTemporary = ok ? codes.every((code) => code === 'unavailable') : status === 503;
        if (!isTemporary) throw new Error(outcome);
        this.retries.unavailable++;
      }
      await delay(RETRY_MS);
    }
    throw new Error(`POST ${path} was not acknowledged within ${ACKNOWLEDGED_WITHIN_MS} ms: ${outcome}`);
  }
}

function rejectionCodesOf(text: string): string[] {
  const { items = [] } = JSON.parse(text) as { items?: { code: string }[] };
  return items.map(({ code }) => code);
}

/** Returns undefined if the connection fails. */
async function tryFetch(
  url: string,
  init: RequestInit,
): Promise<{ ok: boolean; status: number; text: string } | undefined> {
  try {
    const response = await fetch(url, init);
    return { ok: response.ok, status: response.status, text: await response.text() };
  } catch {
    return undefined;
  }
}
