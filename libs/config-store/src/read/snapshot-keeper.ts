/** Writes a reader's snapshot soon after each change, and periodically so that its age stays accurate. */
import { sleep, toFault, type Clock, type Logger } from '@ringwatch/kernel';
import { writeSnapshot, type Snapshot } from '../snapshot-file.ts';
import { Wakeup } from '../wakeup.ts';

const DEBOUNCE_MS = 200;
const REFRESH_MS = 60_000;
/** The pause after a write grows with its size, which bounds the share of time spent on snapshots. */
const PAUSE_MS_PER_DOCUMENT = 1;

export class SnapshotKeeper {
  readonly #wakeup: Wakeup;
  #hasChanges = false;

  constructor(
    private readonly clock: Clock,
    private readonly logger: Logger,
  ) {
    this.#wakeup = new Wakeup(clock);
  }

  markChanged(): void {
    this.#hasChanges = true;
    this.#wakeup.wake();
  }

  /** Runs until the signal aborts, and then writes once more. `current` returns the state to write. */
  async run(path: string, current: () => Snapshot | undefined, signal: AbortSignal): Promise<void> {
    let savedAtMs = current()?.confirmedAtMs;
    this.#hasChanges = false;
    for (let isLast = false; !isLast;) {
      await this.#wakeup.wait(REFRESH_MS, signal);
      await sleep(this.clock, DEBOUNCE_MS, signal);
      isLast = signal.aborted;
      const snapshot = current();
      if (snapshot === undefined || (snapshot.confirmedAtMs === savedAtMs && !this.#hasChanges)) continue;
      this.#hasChanges = false;
      try {
        await writeSnapshot(path, snapshot);
        savedAtMs = snapshot.confirmedAtMs;
      } catch (error) {
        this.logger.warn({ detail: toFault(error).detail }, 'cannot write the configuration snapshot');
      }
      await sleep(this.clock, snapshot.documents.length * PAUSE_MS_PER_DOCUMENT, signal);
    }
  }
}
