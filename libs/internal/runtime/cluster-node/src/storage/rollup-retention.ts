/**
 * Applies the setting `rollupRetentionMs`. Stored rollups state 400 days, and the setting ends them earlier.
 *
 * 1. A broker deletes by a retention only once an operator has applied it to all of its partitions.
 * 2. The end of the deleted range is saved before the deletion. Queries report that range as a gap, also
 *    after the retention is raised again.
 */
import { readFile } from 'node:fs/promises';
import { join } from 'node:path';
import { toFault, type Logger } from '@ringwatch/kernel';
import { replaceFile } from '@ringwatch/kernel/system';
import { dayStartMs, ROLLUP_RETENTION_MS } from '@ringwatch/samples';
import { z } from 'zod';
import type { SettingsHolder } from '../settings/settings-holder.ts';

const FILE = 'rollup-retention.json';
const saved = z.object({ version: z.literal(1), deletedUntilMs: z.number() });

export interface RollupRetentionOptions {
  readonly dataDir: string;
  readonly settings: Pick<SettingsHolder, 'rollupRetentionMs'>;
  readonly logger: Logger;
}

export class RollupRetention {
  /** Returns the applied retention of each local partition. */
  listApplied = (): readonly (number | undefined)[] => [];
  #deletedUntilMs = 0;
  #saving: Promise<void> | undefined;
  readonly #path: string;

  private constructor(private readonly options: RollupRetentionOptions) {
    this.#path = join(options.dataDir, FILE);
  }

  /** An unreadable file is logged and not fatal. */
  static async open(options: RollupRetentionOptions): Promise<RollupRetention> {
    const retention = new RollupRetention(options);
    try {
      const text = await readFile(retention.#path, 'utf8');
      retention.#deletedUntilMs = saved.parse(JSON.parse(text)).deletedUntilMs;
    } catch (error) {
      const message = 'cannot read the file; queries may not report the rollups that were deleted earlier';
      if ((error as NodeJS.ErrnoException).code !== 'ENOENT') retention.#warn(error, message);
    }
    return retention;
  }

  /** Rollups before the returned time may be missing. 0 if the default retention has always applied. */
  keptSinceMs(nowMs: number): number {
    return Math.max(this.#deletedUntilMs, this.#expiredUntilMs(nowMs));
  }

  /** Returns the time before which rollups may be deleted now. The clock may run ahead of `nowMs`. */
  async deletableUntilMs(nowMs: number): Promise<number> {
    const untilMs = this.#expiredUntilMs(nowMs);
    if (untilMs > this.#deletedUntilMs) await (this.#saving ??= this.#save(untilMs));
    return Math.min(untilMs, this.#expiredUntilMs(nowMs), this.#deletedUntilMs);
  }

  async #save(deletedUntilMs: number): Promise<void> {
    try {
      await replaceFile(this.#path, JSON.stringify({ version: 1, deletedUntilMs }));
      this.#deletedUntilMs = deletedUntilMs;
    } catch (error) {
      this.#warn(error, 'cannot write the file, so expired rollups stay; free some space on its disk');
    }
    this.#saving = undefined;
  }

  #expiredUntilMs(nowMs: number): number {
    const { rollupRetentionMs } = this.options.settings;
    if (rollupRetentionMs >= ROLLUP_RETENTION_MS) return 0;
    const applied = this.listApplied().map((appliedMs = ROLLUP_RETENTION_MS) => appliedMs);
    const retentionMs = Math.max(rollupRetentionMs, ...applied);
    const isShortened = applied.length > 0 && retentionMs < ROLLUP_RETENTION_MS;
    return isShortened ? Math.max(0, dayStartMs(nowMs - retentionMs)) : 0;
  }

  #warn(error: unknown, message: string): void {
    this.options.logger.warn({ path: this.#path, error: toFault(error).detail }, message);
  }
}
