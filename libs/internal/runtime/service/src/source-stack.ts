/**
 * Maps stack traces of a bundle to its sources: `main.js:48213:11` becomes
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
import { SourceMap, type SourceMapPayload } from 'node:module';
import { fileURLToPath } from 'node:url';
import type { Clock } from '@ringwatch/kernel';
import { LRUCache } from 'lru-cache';

const MAPS_EVERY_MS = 10_000;
const POSITIONS_MAX = 2_000;
const POSITION = /(file:\/\/[^\s()]+\.js):(\d+):(\d+)/g;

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
    const maps = new Map<string, SourceMap | undefined>();
    for (const [position, url, line, column] of stack.matchAll(POSITION)) {
      if (this.#positions.get(position) !== undefined) continue;
      const file = url as string;
      if (!maps.has(file)) maps.set(file, mapOf(file));
      this.#positions.set(position, sourceOf(maps.get(file), Number(line), Number(column)) ?? position);
    }
    this.#nextReadMs = this.#clock.monotonicMs() + MAPS_EVERY_MS;
  }
}

/** Loads the file's source map, or returns undefined if it is missing or invalid. */
function mapOf(url: string): SourceMap | undefined {
  try {
    return new SourceMap(JSON.parse(readFileSync(`${fileURLToPath(url)}.map`, 'utf8')) as SourceMapPayload);
  } catch {
    return undefined; // The file is not a bundle, or was shipped without its map.
  }
}

function sourceOf(map: SourceMap | undefined, line: number, column: number): string | undefined {
  const entry = map?.findEntry(line - 1, column - 1);
  if (entry === undefined || !('originalSource' in entry)) return undefined;
  const { originalSource, originalLine, originalColumn } = entry;
  return `${originalSource.replace(/^(\.\.?\/)+/, '')}:${originalLine + 1}:${originalColumn + 1}`;
}
