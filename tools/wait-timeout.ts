/**
 * A Vitest setup file. `vi.waitFor` and `vi.waitUntil` give up after one second by default, which a loaded
 * machine exceeds, and Vitest has no setting for it.
 */
import { vi } from 'vitest';

const WAIT_TIMEOUT_MS = 15_000;
const ORIGINALS = Symbol.for('ringwatch.waits');

type WaitOptions = Parameters<typeof vi.waitUntil>[1];

function withTimeout(options: WaitOptions): NonNullable<WaitOptions> {
  return typeof options === 'number' ? options : { timeout: WAIT_TIMEOUT_MS, ...options };
}

// Specs that share a worker run this file once each.
const utilities = vi as typeof vi & { [ORIGINALS]?: Pick<typeof vi, 'waitFor' | 'waitUntil'> };
const { waitFor, waitUntil } = (utilities[ORIGINALS] ??= { waitFor: vi.waitFor, waitUntil: vi.waitUntil });
vi.waitFor = (callback, options) => waitFor(callback, withTimeout(options));
vi.waitUntil = (callback, options) => waitUntil(callback, withTimeout(options));
