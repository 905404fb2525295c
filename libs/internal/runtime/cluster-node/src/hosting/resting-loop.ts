/** A loop that runs often after an event or a failure, and otherwise only to notice the passing of time. */
import { alignedDelayMs, type Clock } from '@ringwatch/kernel';

const ACTIVE_MS = 30_000;
const REST_MS = 2_000;

export interface RestingLoopOptions {
  readonly clock: Clock;
  /** The pause between passes while the loop is active. */
  readonly everyMs: number;
  readonly pass: () => Promise<void>;
  readonly mayRest: () => boolean;
  readonly onError: (error: unknown) => void;
}

export class RestingLoop {
  #state: 'active' | 'resting' | 'stopped' = 'resting';
  #activeUntilMs = 0;
  #cancel = (): void => undefined;

  constructor(private readonly options: RestingLoopOptions) {
    this.wake();
  }

  wake(): void {
    this.#activeUntilMs = this.options.clock.monotonicMs() + ACTIVE_MS;
    if (this.#state === 'resting') this.#schedule();
  }

  /** Starts no further pass. */
  stop(): void {
    this.#state = 'stopped';
    this.#cancel();
  }

  #schedule(): void {
    if (this.#state === 'stopped') return;
    const { clock, everyMs, mayRest } = this.options;
    const rests = clock.monotonicMs() >= this.#activeUntilMs && mayRest();
    this.#state = rests ? 'resting' : 'active';
    this.#cancel();
    this.#cancel = clock.after(rests ? alignedDelayMs(clock, REST_MS) : everyMs, () => void this.#run());
  }

  async #run(): Promise<void> {
    this.#state = 'active';
    try {
      await this.options.pass();
    } catch (error) {
      this.options.onError(error);
      this.wake();
    }
    this.#schedule();
  }
}
