/**
 * Serializes the work of one group's state machine: applying entries, restoring a snapshot and taking a
 * snapshot. The core bounds the queue, because it limits the bytes of entries that are not yet applied.
 */
import type { Entry } from '@ringwatch/raft';
import type { SnapshotSource } from '../peers/peer-transport.ts';
import type { StateMachine } from './state-machine.ts';

type Job =
  | { readonly kind: 'apply'; readonly entries: readonly Entry[]; readonly done: () => void }
  | {
      readonly kind: 'restore';
      readonly index: number;
      readonly source: () => SnapshotSource;
      readonly done: () => void;
    }
  | { readonly kind: 'snapshot'; readonly done: (source: SnapshotSource) => void };

export class ApplyQueue {
  #jobs: Job[] = [];
  #busy = false;
  #pumping = false;

  constructor(private readonly machine: StateMachine) {}

  get idle(): boolean {
    return !this.#busy && this.#jobs.length === 0;
  }

  /** Queues `entries`. The state machine sees only the normal, non-empty entries. */
  apply(entries: readonly Entry[], done: () => void): void {
    this.#add({ kind: 'apply', entries, done });
  }

  restore(index: number, source: () => SnapshotSource, done: () => void): void {
    this.#add({ kind: 'restore', index, source, done });
  }

  /** Queues a snapshot of the state after all previously queued jobs. */
  snapshot(done: (source: SnapshotSource) => void): void {
    this.#add({ kind: 'snapshot', done });
  }

  /** Drops the jobs that have not started. */
  clear(): void {
    this.#jobs = [];
  }

  #add(job: Job): void {
    this.#jobs.push(job);
    this.#pump();
  }

  /** Runs jobs in a loop, because they may complete synchronously and recursion could overflow the stack. */
  #pump(): void {
    if (this.#pumping) return;
    this.#pumping = true;
    while (!this.#busy) {
      const job = this.#jobs.shift();
      if (job === undefined) break;
      this.#busy = true;
      this.#run(job);
    }
    this.#pumping = false;
  }

  #run(job: Job): void {
    const finish = (): void => {
      this.#busy = false;
      this.#pump();
    };
    switch (job.kind) {
      case 'apply': {
        const entries = job.entries.filter(({ type, data }) => type === 'EntryNormal' && data.length > 0);
        const done = (): void => {
          job.done();
          finish();
        };
        if (entries.length === 0) done();
        else this.machine.apply(entries, done);
        return;
      }
      case 'restore':
        this.machine.restore(job.index, job.source(), () => {
          job.done();
          finish();
        });
        return;
      case 'snapshot':
        this.machine.snapshot((source) => {
          job.done(source);
          finish();
        });
    }
  }
}
