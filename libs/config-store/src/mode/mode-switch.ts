/** Reads and switches the read mode. Tested by redis-first.spec.ts. */
import { Fault, type Clock } from '@ringwatch/kernel';
import type { ConfigRelay } from '../config-relay.ts';
import type { NamespaceKv } from '../namespace.ts';
import { READ_MODES, readMode, writeMode, type ModeRecord, type ReadMode } from './read-mode.ts';

/** For this long after a mismatch, a switch to `redis-first` must be forced. */
const MISMATCH_RECENT_MS = 300_000;

export interface ModeOptions {
  /** Switch to `redis-first` even after a recent mismatch or a failed comparison. */
  readonly force?: boolean | undefined;
  /** The author, if known. */
  readonly by?: string | undefined;
}

export class ModeSwitch {
  /** @param relay undefined if there is no Redis copy. */
  constructor(
    private readonly store: NamespaceKv,
    private readonly relay: ConfigRelay | undefined,
    private readonly clock: Clock,
  ) {}

  /** @throws {Fault} `unavailable` while the source of truth cannot be reached. */
  get(): Promise<ModeRecord> {
    return readMode(this.store);
  }

  /**
   * Stores the mode. An unforced switch to `redis-first` first runs a full comparison.
   * @throws {Fault} `failed_precondition`, reason `copy_missing`, `copy_unconfirmed` or `recent_mismatch`;
   * `invalid_argument` for an unknown mode; `unavailable` while the source of truth cannot be reached.
   */
  async set(mode: ReadMode, { force = false, by }: ModeOptions = {}): Promise<ModeRecord> {
    if (!READ_MODES.includes(mode))
      throw new Fault('invalid_argument', `mode must be ${READ_MODES.join(' or ')}`, {
        reason: 'mode_invalid',
      });
    const current = await this.get();
    if (current.mode === mode) return current;
    if (mode === 'redis-first') await this.#checkCopy(force);
    const record = { mode, atMs: this.clock.nowMs(), ...(by !== undefined && { by }) };
    await writeMode(this.store, record);
    this.relay?.setMode(mode);
    return record;
  }

  async #checkCopy(force: boolean): Promise<void> {
    if (this.relay === undefined)
      throw refusal(
        'copy_missing',
        'there is no Redis copy; start config-sync with --redis-url (RINGWATCH_REDIS_URL)',
      );
    if (force) return;
    await this.relay.compareNow();
    const { fault, lastMismatch } = this.relay.report;
    if (fault !== undefined)
      throw refusal('copy_unconfirmed', `the comparison failed (${fault}); retry later or set "force"`);
    if (lastMismatch === undefined || lastMismatch.ageMs >= MISMATCH_RECENT_MS) return;
    const found = `${lastMismatch.id} differed ${Math.floor(lastMismatch.ageMs / 1_000)} s ago`;
    const waitSeconds = Math.ceil((MISMATCH_RECENT_MS - lastMismatch.ageMs) / 1_000);
    throw refusal(
      'recent_mismatch',
      `a comparison found a mismatch: ${found}; retry in ${waitSeconds} s or set "force"`,
    );
  }
}

function refusal(reason: string, detail: string): Fault {
  return new Fault('failed_precondition', `cannot switch to redis-first: ${detail}`, { reason });
}
