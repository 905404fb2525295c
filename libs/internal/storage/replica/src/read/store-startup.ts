/**
 * Delays the first queries to each store until it is connected and its watermark is known. Without the delay,
 * they would report a gap although the store is healthy.
 *
 * The delay happens once per store and is limited. It ends as soon as the store fails, and the query then
 * reports that failure.
 */
import { sleep, type Clock } from '@ringwatch/kernel';
import type { History, TargetInfo } from '../target.ts';

const WAIT_MS_MAX = 2_000;
const POLL_MS = 20;

export class StoreStartup {
  readonly #waits = new WeakMap<TargetInfo, Promise<void>>();

  constructor(private readonly clock: Clock) {}

  /** Never rejects. */
  async wait(histories: readonly History<TargetInfo>[]): Promise<void> {
    const waits = histories.map((history) => {
      const wait = this.#waits.getOrInsertComputed(history.target, () => this.#waitFor(history));
      return wait;
    });
    await Promise.all(waits);
  }

  async #waitFor(history: History<TargetInfo>): Promise<void> {
    const ended = new AbortController();
    const polling = this.#poll(history, ended.signal).catch(() => undefined);
    await Promise.race([polling, sleep(this.clock, WAIT_MS_MAX, ended.signal)]);
    ended.abort();
  }

  async #poll({ target, mark }: History<TargetInfo>, signal: AbortSignal): Promise<void> {
    while (!signal.aborted) {
      const { server, data } = await target.identity();
      const known = mark()?.identity;
      if (known?.server === server && known.data === data) return;
      await sleep(this.clock, POLL_MS, signal);
    }
  }
}
