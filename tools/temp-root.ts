/**
 * Vitest global setup that creates one temporary directory per run and removes it afterwards.
 *
 * Specs create their directories under `tmpdir()`, which follows TMPDIR. Workers and their child processes
 * inherit that variable, so a spec need not clean up.
 */
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';

let root: string | undefined;
let before: string | undefined;

export function setup(): void {
  before = process.env['TMPDIR'];
  root = mkdtempSync(join(tmpdir(), 'ringwatch-test-'));
  process.env['TMPDIR'] = root;
}

export function teardown(): void {
  if (before === undefined) delete process.env['TMPDIR'];
  else process.env['TMPDIR'] = before;
  if (root !== undefined) rmSync(root, { recursive: true, force: true, maxRetries: 3 });
}
