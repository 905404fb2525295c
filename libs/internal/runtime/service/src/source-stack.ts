/**
 * Maps stack traces of a bundle to its sources: `app.js:48213:11` becomes
 * `libs/internal/storage/replica/src/flush/flusher.ts:88:5`.
 *
 * Node's `--enable-source-maps` does the same, but keeps every map in memory from startup, which costs 54 to
 * 73 MB per process for traces that are rarely read.
 *
 * 1. A source map is loaded when a trace needs it and released at once. Only the mapped positions are cached.
 * 2. Loading blocks for about 0.1 s, so it happens at most once per {@link MAPS_EVERY_MS}. In between, new
 *    positions stay unmapped; the bundle preserves function names.
 */
import { readFileSync } from 'node:fs';
import type { SourceMapPayload } from 'node:module';
import { fileURLToPath } from 'node:url';
import { gunzipSync } from 'node:zlib';
import type { Clock } from '@ringwatch/kernel';
import { LRUCache } from 'lru-cache';
import { findOrigins, type Position } from './source-mappings.ts';

const MAPS_EVERY_MS = 10_000;
const POSITIONS_MAX = 2_000;
const POSITION = /(file:\/\/[^\s()]+\.js):(\d+):(\d+)/g;

interface Frame extends Position {
  /** The position as the stack trace has it. */
  readonly text: string;
}

export class SourceStacks {
  /** Source positions by bundle position. */
  readonly #positions = new LRUCache<string, string>({ max: POSITIONS_MAX });
  readonly #clock: Pick<Clock, 'monotonicMs'>;
  #nextReadMs = Number.NEGATIVE_INFINITY;

  constructor(clock: Pick<Clock, 'monotonicMs'>) {
    this.#clock = clock;
  }

  /** Returns `stack` with bundle positions replaced by source positions where possible. */
  read(stack: string): string {
    const positions = Array.from(stack.matchAll(POSITION), ([position]) => position);
    if (positions.some((position) => this.#positions.get(position) === undefined))
      this.#resolvePositions(stack);
    return stack.replaceAll(POSITION, (position) => this.#positions.get(position) ?? position);
  }

  #resolvePositions(stack: string): void {
    if (this.#clock.monotonicMs() < this.#nextReadMs) return;
    const framesByUrl = new Map<string, Frame[]>();
    for (const [text, url = '', line, column] of stack.matchAll(POSITION)) {
      if (this.#positions.get(text) !== undefined) continue;
      framesByUrl.getOrInsert(url, []).push({ text, line: Number(line) - 1, column: Number(column) - 1 });
    }
    for (const [url, frames] of framesByUrl) {
      const sourcePositions = findSourcePositions(url, frames);
      for (const frame of frames) this.#positions.set(frame.text, sourcePositions.get(frame) ?? frame.text);
    }
    this.#nextReadMs = this.#clock.monotonicMs() + MAPS_EVERY_MS;
  }
}

/** Returns no position if the file's source map is missing or invalid. */
function findSourcePositions(url: string, positions: readonly Position[]): Map<Position, string> {
  const found = new Map<Position, string>();
  try {
    const compressed = readFileSync(`${fileURLToPath(url)}.map.gz`);
    const map = JSON.parse(gunzipSync(compressed).toString()) as SourceMapPayload;
    for (const [position, { source, line, column }] of findOrigins(map.mappings, positions)) {
      const path = map.sources[source]?.replace(/^(\.\.?\/)+/, '');
      if (path !== undefined) found.set(position, `${path}:${line + 1}:${column + 1}`);
    }
  } catch {
    // The file is not a bundle, or was shipped without its map.
  }
  return found;
}
