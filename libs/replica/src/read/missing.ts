/** A gap in a response: `what` is missing from `from` to `to` (Unix seconds; absent means unbounded). */
export interface Missing {
  readonly what: 'history' | 'recent' | 'report' | 'dropped';
  readonly from?: number;
  readonly to?: number;
  readonly why: string;
}

/** The maximum number of distinct reasons in a response. Each unreadable report has its own reason. */
const REASONS_MAX = 20;

/** Merges the gaps of a response into one per reason, spanning from the first to the last. */
export class MissingParts {
  readonly #byReason = new Map<string, Missing>();
  #omitted = 0;

  add(missing: readonly Missing[]): void {
    for (const gap of missing) {
      const reason = `${gap.what} ${gap.why}`;
      const known = this.#byReason.get(reason);
      if (known === undefined && this.#byReason.size === REASONS_MAX) this.#omitted++;
      else this.#byReason.set(reason, known === undefined ? gap : mergeGaps(known, gap));
    }
  }

  get all(): readonly Missing[] {
    const gaps = [...this.#byReason.values()];
    if (this.#omitted === 0) return gaps;
    return [...gaps, { what: 'report', why: `and ${this.#omitted} more gaps` }];
  }
}

/** Merges two gaps that have the same reason. */
function mergeGaps(one: Missing, other: Missing): Missing {
  const { what, why } = one;
  const [from, to] = [
    Math.min(one.from ?? 0, other.from ?? 0),
    Math.max(one.to ?? Infinity, other.to ?? Infinity),
  ];
  return { what, why, ...(from > 0 && { from }), ...(Number.isFinite(to) && { to }) };
}
