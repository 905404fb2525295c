/**
 * Lifts the ingest limits that a restore would exceed. The mode is a lease in this process's memory, so the
 * limits return by themselves when the restoring client dies.
 *
 * Tested by restore-mode.spec.ts.
 */
import { toFault, type Clock, type Logger } from '@ringwatch/kernel';
import type { SettingsHolder } from '../settings.ts';

export const RESTORE_LEASE_MS = 60_000;

export class RestoreMode {
  #cancelExpiry: (() => void) | undefined;
  #futureMs = 0;

  /** @param settle runs in the background each time the mode ends. */
  constructor(
    private readonly settings: Pick<SettingsHolder, 'liftLimits'>,
    private readonly clock: Clock,
    private readonly logger: Logger,
    readonly settle: () => Promise<void>,
  ) {}

  /** Begins the mode, or extends it by {@link RESTORE_LEASE_MS}. */
  renew(futureMs = 0): void {
    if (this.#cancelExpiry === undefined || futureMs > this.#futureMs) {
      this.#futureMs = futureMs;
      this.logger.warn({ futureMs }, 'restore mode began: limits on report age, size and quotas are lifted');
      this.settings.liftLimits(true, futureMs);
    }
    this.#cancelExpiry?.();
    this.#cancelExpiry = this.clock.after(RESTORE_LEASE_MS, () => this.end());
  }

  /** Idempotent. */
  end(): void {
    if (this.#cancelExpiry === undefined) return;
    this.close();
    this.settle().catch((error: unknown) => {
      this.logger.warn(
        { error: toFault(error).message },
        'cannot flush the restored history; queries may be partial until the next flush',
      );
    });
  }

  /** Ends the mode at a shutdown, which flushes the log itself. */
  close(): void {
    if (this.#cancelExpiry === undefined) return;
    this.#cancelExpiry();
    this.#cancelExpiry = undefined;
    this.settings.liftLimits(false);
    this.logger.info({}, 'restore mode ended');
  }
}
