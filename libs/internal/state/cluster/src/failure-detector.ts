/**
 * Detects unreachable members. Brokers send liveness reports to the control group's leader, so that the
 * leader does not rely on its own connections alone.
 *
 * 1. A member is silent if it has sent no report for `offlineMs`, and a majority of the reporting members
 *    have not heard from it for that long.
 * 2. A newly elected leader waits `offlineMs` before it declares any member silent.
 *
 * Tested by failure-detector.spec.ts.
 */
export interface DetectorOptions {
  /** The time without contact after which a member is silent. Default: 15 s. */
  readonly offlineMs?: number;
}

const OFFLINE_MS = 15_000;

/** One member's report of when it last heard from each of the others. */
export interface LivenessReport {
  /** The arrival time of the report, on this broker's monotonic clock. */
  readonly atMs: number;
  /** Milliseconds since the reporter last heard from each other member, by member id. */
  readonly silentMs: ReadonlyMap<string, number>;
}

export class FailureDetector {
  readonly #offlineMs: number;
  readonly #reports = new Map<string, LivenessReport>();
  /** The time at which monitoring of each member began. */
  readonly #sinceMs = new Map<string, number>();
  /** The time since which a witness's reports have omitted a member, keyed by both ids. */
  readonly #unknownSinceMs = new Map<string, number>();

  constructor({ offlineMs = OFFLINE_MS }: DetectorOptions = {}) {
    this.#offlineMs = offlineMs;
  }

  report(id: string, report: LivenessReport): void {
    this.#reports.set(id, report);
  }

  /** Returns the `members` that a majority cannot reach. `nowMs` is monotonic, like all times here. */
  silent(members: readonly string[], nowMs: number): readonly string[] {
    for (const id of members) if (!this.#sinceMs.has(id)) this.#sinceMs.set(id, nowMs);
    const witnesses = members.filter((id) => this.#isFresh(id, nowMs));
    return members.filter((id) => {
      if (witnesses.includes(id)) return false;
      const silences = witnesses.filter((witness) => {
        const heardMs = Math.max(this.#heardMs(witness, id, nowMs), this.#sinceMs.get(id) as number);
        return nowMs - heardMs >= this.#offlineMs;
      });
      return silences.length > witnesses.length / 2;
    });
  }

  /** Returns when `witness` last heard from a member. An omitted member counts from its first omission. */
  #heardMs(witness: string, id: string, nowMs: number): number {
    const { atMs, silentMs } = this.#reports.get(witness) as LivenessReport;
    const pair = `${witness} ${id}`;
    const silence = silentMs.get(id);
    if (silence === undefined && !this.#unknownSinceMs.has(pair)) this.#unknownSinceMs.set(pair, nowMs);
    if (silence !== undefined) this.#unknownSinceMs.delete(pair);
    return this.#unknownSinceMs.get(pair) ?? atMs - (silence as number);
  }

  #isFresh(id: string, nowMs: number): boolean {
    const report = this.#reports.get(id);
    return report !== undefined && nowMs - report.atMs < this.#offlineMs;
  }
}
