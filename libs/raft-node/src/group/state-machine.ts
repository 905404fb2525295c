import type { Entry } from '@ringwatch/raft';
import type { SnapshotSource } from '../peers/peer-transport.ts';

/**
 * The application state that a group replicates. The group makes one call at a time and waits for its `done`,
 * so a slow state machine delays only its own group.
 *
 * 1. `apply` receives every committed, non-empty entry once, in the same order on every replica. Membership
 *    changes and empty entries are omitted. After a restart it resumes after the latest snapshot.
 * 2. `snapshot` must return the state as of the last applied entry, however long it takes to read.
 *
 * Tested by the simulation in libs/internal/testing/src/raft-simulation.
 */
export interface StateMachine {
  /** Applies `entries`. `done` may be called synchronously. Must not throw: an exception crashes the node. */
  apply(entries: readonly Entry[], done: () => void): void;
  /** Captures the current state. */
  snapshot(done: (source: SnapshotSource) => void): void;
  /** Replaces the state with a snapshot taken after the entry at `index`. */
  restore(index: number, source: SnapshotSource, done: () => void): void;
}
