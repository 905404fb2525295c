/** The silences: a part of the control group's state. `@ringwatch/alerting` validates and matches them. */
import { Fault } from '@ringwatch/kernel';

/** Times are Unix milliseconds. The silence is active from its start until just before its end. */
export interface Silence {
  readonly id: string;
  /** Label matchers, such as `alertname="HostOffline", instance=~"web-.*"`. */
  readonly matchers: string;
  /** The host patterns of its author. The silence covers only the alerts that they allow. */
  readonly hosts: readonly string[];
  readonly startsAtMs: number;
  readonly endsAtMs: number;
  readonly author: string;
  readonly comment: string;
  /** The token id or address whose share the silence uses. Absent before cluster version 9. */
  readonly client?: string;
}

/** The limit on silences that have not ended. As many ended silences are retained. */
export const SILENCES_MAX = 1_000;
/** The limit for a silence with a client. Its proposer decides who may use the reserve. */
const SILENCES_WITH_RESERVE_MAX = 1_250;

export class SilenceTable {
  /** Oldest first. A change replaces the array and never modifies it. */
  #all: readonly Silence[];

  constructor(snapshot: readonly Silence[] = []) {
    this.#all = snapshot;
  }

  get all(): readonly Silence[] {
    return this.#all;
  }

  /** Idempotent by id. @returns the refusal, if the table is full. */
  add(silence: Silence, atMs: number): Fault | undefined {
    if (this.#all.some(({ id }) => id === silence.id)) return undefined;
    const ended = this.#all.filter(({ endsAtMs }) => endsAtMs <= atMs);
    const limit = silence.client === undefined ? SILENCES_MAX : SILENCES_WITH_RESERVE_MAX;
    if (this.#all.length - ended.length >= limit) return tooManySilences();
    const oldest = new Set(ended.toSorted((a, b) => b.endsAtMs - a.endsAtMs).slice(SILENCES_MAX));
    this.#all = [...this.#all.filter((known) => !oldest.has(known)), silence];
    return undefined;
  }

  /** Idempotent. */
  expire(id: string, atMs: number): undefined {
    this.#all = this.#all.map((silence) => {
      if (silence.id !== id || silence.endsAtMs <= atMs) return silence;
      return { ...silence, startsAtMs: Math.min(silence.startsAtMs, atMs), endsAtMs: atMs };
    });
  }
}

export function tooManySilences(): Fault {
  const detail = `cannot add a silence: the limit is ${SILENCES_MAX}; expire or combine other silences`;
  return new Fault('failed_precondition', detail, { reason: 'too_many_silences' });
}
