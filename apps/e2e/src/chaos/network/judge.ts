/** Turns the probes' observations into figures. These functions are pure. */

export interface RangeMs {
  readonly startMs: number;
  readonly endMs: number;
}

/** Both ends are inclusive Unix seconds. */
export interface RangeSeconds {
  readonly first: number;
  readonly last: number;
}

/** The timestamps of each host's reports, in Unix seconds. A report's value equals its timestamp. */
export type Ledger = ReadonlyMap<string, readonly number[]>;

/** A successful response of the Prometheus API. */
export interface QueryResponse {
  readonly warnings?: readonly string[];
  readonly data: {
    readonly result: readonly {
      readonly metric: Readonly<Record<string, string>>;
      readonly values: readonly (readonly [number, string])[];
    }[];
  };
}

export interface Verdict {
  /** A response is `wrong` if it alters a report, or omits a report without a warning. */
  readonly outcome: 'complete' | 'partial' | 'wrong';
  /** The missing, altered and repeated reports, each as `HOST@TIMESTAMP`. */
  readonly faulty: readonly string[];
}

/**
 * Returns the longest time within `window` without a success, including a pause that has not ended.
 * @param successesMs in ascending order.
 * @param excused a range that does not count towards a pause.
 */
export function longestPauseMs(successesMs: readonly number[], window: RangeMs, excused?: RangeMs): number {
  const inside = successesMs.filter((timeMs) => timeMs > window.startMs && timeMs < window.endMs);
  let longestMs = 0;
  let startMs = window.startMs;
  for (const endMs of [...inside, window.endMs]) {
    const excusedMs = excused === undefined ? 0 : overlapMs({ startMs, endMs }, excused);
    longestMs = Math.max(longestMs, endMs - startMs - excusedMs);
    startMs = endMs;
  }
  return longestMs;
}

function overlapMs(one: RangeMs, other: RangeMs): number {
  return Math.max(0, Math.min(one.endMs, other.endMs) - Math.max(one.startMs, other.startMs));
}

/** Copies a part of a ledger. */
export function sliceLedger(ledger: Ledger, { first, last }: RangeSeconds): Ledger {
  const isInside = (second: number): boolean => second >= first && second <= last;
  return new Map(Array.from(ledger, ([host, seconds]) => [host, seconds.filter(isInside)]));
}

export function reportId(host: string, second: number): string {
  return `${host}@${second}`;
}

export function listReports(ledger: Ledger): string[] {
  return [...ledger].flatMap(([host, seconds]) => seconds.map((second) => reportId(host, second)));
}

/** Compares raw samples with the reports that were acknowledged before the query began. */
export function judgeResponse({ data, warnings = [] }: QueryResponse, acknowledged: Ledger): Verdict {
  const returned = new Set<string>();
  const corrupt: string[] = [];
  for (const { metric, values } of data.result) {
    for (const [second, value] of values) {
      const id = reportId(metric['instance'] ?? '', second);
      if (Number(value) !== second || returned.has(id)) corrupt.push(id);
      returned.add(id);
    }
  }
  const missing = listReports(acknowledged).filter((id) => !returned.has(id));
  const faulty = [...corrupt, ...missing];
  if (corrupt.length === 0 && warnings.length > 0) return { outcome: 'partial', faulty };
  return { outcome: faulty.length === 0 ? 'complete' : 'wrong', faulty };
}
