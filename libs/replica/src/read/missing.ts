/** What an answer lacks: of `what` the part from `from` to `to` (Unix seconds; absent: without end). */
export interface Missing {
  readonly what: 'history' | 'recent' | 'report' | 'dropped';
  readonly from?: number;
  readonly to?: number;
  readonly why: string;
}

/** Reasons that an answer tells; of unreadable reports each has its own. */
const REASONS_MAX = 20;

/** What the parts of an answer lack, told once for each reason: from the first to the last. */
export class MissingParts {
  readonly #byReason = new Map<string, Missing>();
  #untold = 0;

  add(missing: readonly Missing[]): void {
    for (const lack of missing) {
      const reason = `${lack.what} ${lack.why}`;
      const known = this.#byReason.get(reason);
      if (known === undefined && this.#byReason.size === REASONS_MAX) this.#untold++;
      else this.#byReason.set(reason, known === undefined ? lack : together(known, lack));
    }
  }

  get all(): readonly Missing[] {
    const told = [...this.#byReason.values()];
    if (this.#untold === 0) return told;
    return [...told, { what: 'report', why: `and ${this.#untold} more gaps` }];
  }
}

/** What two parts lack for the same reason. */
function together(one: Missing, other: Missing): Missing {
  const { what, why } = one;
  const [from, to] = [
    Math.min(one.from ?? 0, other.from ?? 0),
    Math.max(one.to ?? Infinity, other.to ?? Infinity),
  ];
  return { what, why, ...(from > 0 && { from }), ...(Number.isFinite(to) && { to }) };
}
