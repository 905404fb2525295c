/** Detects when an agent scrapes so much that its CPU time matters more than its memory. */
import type { Clock } from '@ringwatch/kernel';
import { countListed } from '@ringwatch/samples';
import type { Scrape } from './target-series.ts';

const WINDOW_MS = 15_000;
/** About five node exporters. */
const BUSY_SAMPLES = 5_000;

export class ScrapeLoad {
  #startMs = Number.NEGATIVE_INFINITY;
  #samples = 0;

  /** @param onBusy is called at most once. */
  constructor(
    private readonly clock: Clock,
    private onBusy: (() => void) | undefined,
  ) {}

  observe({ groups }: Scrape): void {
    if (this.onBusy === undefined) return;
    const nowMs = this.clock.monotonicMs();
    if (nowMs - this.#startMs >= WINDOW_MS) {
      this.#startMs = nowMs;
      this.#samples = 0;
    }
    this.#samples += countListed(groups);
    if (this.#samples < BUSY_SAMPLES) return;
    this.onBusy();
    this.onBusy = undefined;
  }
}
