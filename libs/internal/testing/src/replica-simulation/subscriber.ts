/**
 * A subscriber that resumes from its cursor on one replica after another, and checks events against `Truth`.
 */
import { decodeBlock, LIMITS_CEILING, sameReport, SchemaTable } from '@ringwatch/metrics';
import { blockOf, type Feed } from '@ringwatch/replica';
import type { KeptReport, Truth } from './truth.ts';

export class Subscriber {
  resets = 0;
  /** All entries up to this index were delivered or covered by a reset. */
  #index = 0;
  /** Position of the next expected report in `Truth.stream`. */
  #next = 0;
  #turn = 0;
  readonly #schemas = new SchemaTable();

  constructor(
    private readonly truth: Truth,
    private readonly fail: (why: string) => void,
  ) {}

  async follow(feed: Feed, signal: AbortSignal): Promise<void> {
    const turn = ++this.#turn;
    const cursor = { logId: 'simulated', fromIndex: this.#index + 1 };
    for await (const event of feed.read(cursor, signal)) {
      // Ignore late events from a replica that died during an earlier subscription.
      if (turn !== this.#turn) return;
      if (event.kind === 'reset' && event.complete) this.#reset(event.index);
      if (event.kind !== 'applied') continue;
      this.#index = event.index;
      const block = blockOf(event.entry, (hash) => this.#schemas.get(hash) !== undefined);
      for (const report of decodeBlock(block, this.#schemas, LIMITS_CEILING)) {
        const isIt = (kept: KeptReport | undefined): boolean =>
          kept?.index === event.index && kept.forms.some((form) => sameReport(form, report));
        let wanted = this.truth.stream[this.#next++];
        // A replica may or may not have applied the deletion of a report.
        while (isDeleted(wanted) && !isIt(wanted)) wanted = this.truth.stream[this.#next++];
        if (isIt(wanted)) continue;
        this.fail(`a subscriber got entry ${event.index}, expected ${wanted?.index}`);
        return;
      }
    }
  }

  #reset(index: number): void {
    this.resets++;
    this.#index = index;
    const next = this.truth.stream.findIndex((kept) => kept.index > index);
    this.#next = next < 0 ? this.truth.stream.length : next;
  }
}

function isDeleted(kept: KeptReport | undefined): boolean {
  return kept?.deletedAt !== undefined || kept?.isReplaced === true;
}
