/**
 * Joins the scrapes that follow each other closely, because each buffer record and each request has a fixed
 * cost. A scrape after a pause is passed on at once.
 */
import type { Clock } from '@ringwatch/kernel';
import { countListed } from '@ringwatch/samples';
import type { Scrape } from './target-series.ts';

const WAIT_MS = 1_000;
const SAMPLES_MAX = 20_000;

export class ScrapeBatcher {
  #waiting: Scrape[] = [];
  #samples = 0;
  #cancelTimer: (() => void) | undefined;

  constructor(
    private readonly clock: Clock,
    private readonly onBatch: (batch: Scrape) => void,
  ) {}

  readonly add = (scrape: Scrape): void => {
    this.#waiting.push(scrape);
    this.#samples += countListed(scrape.groups);
    if (this.#cancelTimer === undefined || this.#samples >= SAMPLES_MAX) this.#flush();
  };

  /** Passes on the waiting scrapes. */
  close(): void {
    this.#flush();
    this.#cancelTimer?.();
  }

  #flush(): void {
    const scrapes = this.#waiting;
    this.#cancelTimer?.();
    this.#cancelTimer = undefined;
    if (scrapes.length === 0) return;
    this.#waiting = [];
    this.#samples = 0;
    this.#cancelTimer = this.clock.after(WAIT_MS, () => this.#flush());
    this.onBatch({
      groups: scrapes.flatMap(({ groups }) => groups),
      metadata: scrapes.flatMap(({ metadata }) => metadata),
    });
  }
}
