/**
 * A Vitest setup file. `vi.waitFor` gives up after one second by default, which a loaded machine exceeds, and
 * Vitest has no setting for it.
 */
import { vi } from 'vitest';

const WAIT_TIMEOUT_MS = 15_000;
const ORIGINAL = Symbol.for('ringwatch.waitFor');

// Specs that share a worker run this file once each.
const utilities = vi as typeof vi & { [ORIGINAL]?: typeof vi.waitFor };
const waitFor = (utilities[ORIGINAL] ??= vi.waitFor);
vi.waitFor = (callback, options) =>
  waitFor(callback, typeof options === 'number' ? options : { timeout: WAIT_TIMEOUT_MS, ...options });
