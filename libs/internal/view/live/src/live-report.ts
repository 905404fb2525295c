export type Labels = Readonly<Record<string, string>>;

export interface LiveSchema {
  /** Equal exactly when the keys are. */
  readonly hash: string;
  readonly keys: readonly string[];
}

/** The fields of a report that the live protocol needs. */
export interface LiveReport {
  readonly hostId: string;
  /** Unix seconds. */
  readonly timestamp: number;
  readonly intervalMs: number;
  readonly labels: Labels;
  readonly schema: LiveSchema;
  /** One per key of the schema; NaN when absent. */
  readonly values: ArrayLike<number>;
  /** True if the report arrived out of order: the host already has a newer report. */
  readonly older?: true;
  /**
   * The highest timestamp (Unix seconds) seen before the host's clock went back. Absent once reports pass it
   * again.
   */
  readonly clockWentBackFrom?: number;
}
