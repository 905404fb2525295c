/** The clock of the processes that start with {@link LeapingClock.env}. */
import { renameSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { setTimeout as delay } from 'node:timers/promises';
import { shiftedClockEnv } from '../upgrade/fixture.ts';
import type { Leap } from '../upgrade/shifted-clock.ts';

/** Longer than the interval at which the processes read the file. */
const NOTICE_MS = 600;

export class LeapingClock {
  readonly env: Readonly<Record<string, string>>;
  readonly #file: string;
  readonly #leaps: Leap[] = [];
  #offsetMs: number;

  constructor(folder: string, nowMs: number) {
    this.#file = join(folder, 'leaps.json');
    this.env = { ...shiftedClockEnv(nowMs), FIXTURE_CLOCK_LEAPS: this.#file };
    this.#offsetMs = Number(this.env['FIXTURE_CLOCK_OFFSET_MS']);
    this.#publish();
  }

  /** It is never ahead of the processes' clocks. */
  nowMs(): number {
    return Date.now() + this.#offsetMs;
  }

  leapTo(timeMs: number): Promise<void> {
    return this.#leap({ byMs: Math.max(0, timeMs - this.nowMs()) });
  }

  /** Sets only the wall clock, in either direction. */
  setDate(timeMs: number): Promise<void> {
    return this.#leap({ byMs: timeMs - this.nowMs(), isWallOnly: true });
  }

  async #leap(size: Omit<Leap, 'atMs'>): Promise<void> {
    const leap = { ...size, atMs: Date.now() + NOTICE_MS };
    this.#leaps.push(leap);
    this.#publish();
    while (Date.now() < leap.atMs) await delay(leap.atMs - Date.now());
    this.#offsetMs += leap.byMs;
  }

  #publish(): void {
    writeFileSync(`${this.#file}.new`, JSON.stringify(this.#leaps));
    renameSync(`${this.#file}.new`, this.#file);
  }
}
