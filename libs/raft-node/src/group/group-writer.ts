/**
 * Stages the core's writes in the shared log, and delivers their responses once they are durable.
 *
 * 1. Responses are delivered in the order of the writes.
 * 2. The responses to a snapshot, and to all later writes, also wait until the state machine has restored the
 *    snapshot, because the core treats them as confirmation that the snapshot is applied.
 *
 * Tested by group-writer.spec.ts and the simulation in libs/internal/testing/src/raft-simulation.
 */
import { NONE, type Message, type Snapshot } from '@ringwatch/raft';
import type { ApplyQueue } from './apply-queue.ts';
import { FIRST_INDEX } from './group-options.ts';
import type { GroupLog } from '../wal/group-log.ts';
import type { GroupSnapshots } from './group-snapshots.ts';

/** The parts of its group that the writer uses. */
export interface WriterContext {
  readonly log: GroupLog;
  readonly snapshots: GroupSnapshots;
  readonly applies: ApplyQueue;
  readonly afterDurable: (run: () => void) => void;
  /** Delivers responses to the local core or to the peers that they address. */
  readonly deliver: (responses: readonly Message[]) => void;
  /** Called when the state machine has restored a snapshot. */
  readonly restored: (snapshot: Snapshot) => void;
}

export class GroupWriter {
  readonly #context: WriterContext;
  #restoring = 0;
  #held: Message[] = [];

  constructor(context: WriterContext) {
    this.#context = context;
  }

  /** True while the state machine is restoring a snapshot. */
  get isRestoring(): boolean {
    return this.#restoring > 0;
  }

  /** Stages a `MsgStorageAppend`. */
  write({ entries, snapshot, term, vote, commit, responses }: Message, mustSync: boolean): void {
    const { log, afterDurable } = this.#context;
    if (snapshot !== undefined) this.#restore(snapshot);
    if (entries.length > 0) log.append(entries, true);
    if (term !== 0 || vote !== NONE || commit !== 0) log.setHardState({ term, vote, commit }, mustSync);
    if (responses.length > 0) afterDurable(() => this.#respond(responses));
  }

  #respond(responses: readonly Message[]): void {
    if (this.isRestoring) this.#held.push(...responses);
    else this.#context.deliver(responses);
  }

  #restore(snapshot: Snapshot): void {
    const { log, snapshots, applies, restored, deliver, afterDurable } = this.#context;
    const { index, term, confState } = snapshot;
    log.applySnapshot({ index, term, confState });
    this.#restoring++;
    const done = (): void => {
      this.#restoring--;
      restored(snapshot);
      if (!this.isRestoring) deliver(this.#held.splice(0));
    };
    // The bootstrap snapshot is the state machine's initial state, so there is nothing to restore.
    if (index === FIRST_INDEX) applies.apply([], done);
    else applies.restore(index, () => snapshots.open(snapshot), done);
    afterDurable(() => snapshots.removeBefore(snapshot));
  }
}
