/** The state of a partition's history copy on the broker that receives it. */
export interface MoveProgress {
  readonly partition: number;
  /**
   * `log`: the replica waits for the snapshot and the log. `history`: it copies, or waits for its turn.
   * `verifying`: it compares its copy with the source. `stopped`: see {@link problem}; it retries by itself.
   */
  readonly phase: 'log' | 'history' | 'verifying' | 'stopped';
  readonly bytesDone: number;
  /** The source's estimate, or 0 before a source has responded. */
  readonly bytesTotal: number;
  readonly problem?: string;
}
