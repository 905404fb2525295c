/**
 * Lifts the ingest limits that a restore would exceed. The mode is a lease in this process's memory, so the
 * limits return by themselves when the restoring client dies.
 *
 * Tested by restore-mode.spec.ts.
 */
import type { Clock, Logger } from '@ringwatch/kernel';
import type { SettingsHolder } from '../settings.ts';

export const RESTORE_LEASE_MS = 60_000;

export class RestoreMode {
  #cancelExpiry: (() => void) | undefined;

  constructor(
    private readonly settings: Pick<SettingsHolder, 'liftLimits'>,
    private readonly clock: Clock,
    private readonly logger: Logger,
  ) {}

  /** Begins the mode, or extends it by {@link RESTORE_LEASE_MS}. */
  renew(): void {
    if (this.#cancelExpiry === undefined) {
      this.logger.warn({}, 'restore mode began: limits on report age, size and quotas are lifted');
      this.settings.liftLimits(true);
    }
    this.#cancelExpiry?.();
    this.#cancelExpiry = this.clock.after(RESTORE_LEASE_MS, () => this.end());
  }

  /** Idempotent. */
  end(): void {
    if (this.#cancelExpiry === undefined) return;
    this.#cancelExpiry();
    this.#cancelExpiry = undefined;
    this.settings.liftLimits(false);
    this.logger.info({}, 'restore mode ended');
  }
}
