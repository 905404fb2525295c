/**
 * Adapts {@link ControlState} to a Raft state machine. An unreadable entry or snapshot stops the group on
 * this node, because later entries depend on it.
 */
import { Fault } from '@ringwatch/kernel';
import { ControlState, type ControlSnapshot, type InitialCluster } from './control-state.ts';

/** Maximum refusals of earlier batches that are kept for proposers to look up. */
const REFUSALS_MAX = 1_000;

/** Structurally implements `StateMachine` of `@ringwatch/raft-node`. */
export class ControlMachine {
  #state: ControlState;
  readonly #refusals = new Map<number, Fault>();

  /** @param onChange called after entries or a snapshot have been applied. */
  constructor(
    private readonly founding: InitialCluster,
    private readonly onChange: () => void,
    private readonly onFailed: (fault: Fault) => void,
  ) {
    this.#state = ControlState.founded(founding);
  }

  get state(): ControlState {
    return this.#state;
  }

  /**
   * Returns the reason why the recently applied entry at `index` was refused, or undefined if it took effect.
   */
  refusalOf(index: number): Fault | undefined {
    return this.#refusals.get(index);
  }

  apply(entries: readonly { readonly index: number; readonly data: Uint8Array }[], done: () => void): void {
    this.#applyOrFail(() => {
      // Evict only between batches: a refusal evicted before its proposer reads it would count as a success.
      for (const oldest of this.#refusals.keys()) {
        if (this.#refusals.size <= REFUSALS_MAX) break;
        this.#refusals.delete(oldest);
      }
      for (const { index, data } of entries) {
        const refusal = this.#state.apply(index, data);
        if (refusal !== undefined) this.#refusals.set(index, refusal);
      }
    }, done);
  }

  snapshot(done: (source: { next(): Uint8Array | undefined; close(): void }) => void): void {
    const parts: Uint8Array[] = [Buffer.from(JSON.stringify(this.#state.snapshot()))];
    done({ next: () => parts.shift(), close: () => void parts.splice(0) });
  }

  restore(_index: number, source: { next(): Uint8Array | undefined; close(): void }, done: () => void): void {
    this.#applyOrFail(() => {
      const parts: Uint8Array[] = [];
      for (let part = source.next(); part !== undefined; part = source.next()) parts.push(part);
      // The snapshot may come from another cluster's backup, so this cluster keeps its own id.
      const { clusterId } = this.founding;
      this.#state = new ControlState({ ...readSnapshot(Buffer.concat(parts)), clusterId });
    }, done);
    source.close();
  }

  #applyOrFail(work: () => void, done: () => void): void {
    try {
      work();
    } catch (error) {
      if (!(error instanceof Fault)) throw error;
      this.onFailed(error);
      return;
    }
    done();
    this.onChange();
  }
}

function readSnapshot(bytes: Buffer): ControlSnapshot {
  let snapshot: ControlSnapshot;
  try {
    snapshot = JSON.parse(bytes.toString()) as ControlSnapshot;
  } catch (error) {
    throw new Fault('data_loss', 'a control group snapshot is not valid JSON', { cause: error });
  }
  if ((snapshot.version as number) === 1) return snapshot;
  const detail = `a control group snapshot has version ${String(snapshot.version)}, expected 1`;
  throw new Fault('unimplemented', detail);
}
