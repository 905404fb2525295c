/** A broker's stored history, as partition hosting needs it. */
export interface PartitionHistory {
  /** Whether the partition's history is copied and verified: as complete as the best other copy. */
  isComplete(partition: number): boolean;
  /**
   * Deletes the partition's history from this broker. It is idempotent and is repeated after a crash. A
   * replica that is opened later starts with a gap, never with a stale watermark.
   */
  drop(partition: number): Promise<void>;
}
