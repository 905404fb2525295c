/** The contract of a source of extra series, which are all series besides the base metrics. */

export interface Reading {
  /** Values by series key. NaN means that the series exists but has no value now. */
  readonly values: ReadonlyMap<string, number>;
  /**
   * Returns the keys to report, if that is not all of them. It is called only when the set of series may
   * change, and the caller adopts the result.
   */
  select?(): readonly string[];
  /** The keys of the reading's largest consumers, which are reported without delay. */
  readonly leading?: readonly string[];
  /** Messages for the readiness check. */
  readonly problems?: readonly string[];
}

/** A source that is too expensive to read for every report, or whose reads can block. */
export interface SlowSource {
  readonly periodMs: number;
  /** Whether the cost of a read is its CPU time. Such a read also takes long because the machine is busy. */
  readonly isCpuBound?: boolean;
  /** Uses at most one pool thread at a time. A facility that the kernel lacks yields no values. */
  read(): Promise<Reading>;
}

export const NO_READING: Reading = { values: new Map() };
