import { Fault } from '@ringwatch/kernel';
import { countIn } from './count-in.ts';

const LIMITS = {
  streams: { total: 64, perClient: 16 },
  batches: { total: 256, perClient: 64 },
} as const;

/** Limits the open streams and batches, per client and in total. */
export class StreamSlots {
  /** The open responses of each kind, by client. */
  readonly #open = { streams: new Map<string, number>(), batches: new Map<string, number>() };

  /** Runs `respond` in a slot. @throws {Fault} `resource_exhausted` with the reason `too_many_streams`. */
  async hold(kind: keyof typeof LIMITS, client: string, respond: () => Promise<void>): Promise<void> {
    const { total, perClient } = LIMITS[kind];
    if ((this.#open[kind].get(client) ?? 0) >= perClient)
      throw tooMany('client', `${perClient} concurrent ${kind}`);
    if (this.total(kind) >= total) throw tooMany('gateway', `${total} concurrent ${kind}`);
    await respond().finally(countIn(this.#open[kind], client));
  }

  total(kind: keyof typeof LIMITS): number {
    return [...this.#open[kind].values()].reduce((sum, count) => sum + count, 0);
  }
}

function tooMany(subject: string, limit: string): Fault {
  const detail = `the ${subject} has reached its limit of ${limit}; retry when one of them has finished`;
  return new Fault('resource_exhausted', detail, { reason: 'too_many_streams' });
}
