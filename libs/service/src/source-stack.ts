/**
 * Stack traces of a bundle, told by its sources: `libs/replica/src/flush/flusher.ts:88:5` for
 * `main.js:48213:11`.
 *
 * Node can do the same with `--enable-source-maps`, but then keeps every map in memory from the start: 54 to
 * 73 MB in each process, for traces that are rarely read.
 *
 * 1. A map is read when a trace needs it, and let go at once; what it said of a position is remembered.
 * 2. Reading one blocks for about a tenth of a second, so it is done once in {@link MAPS_EVERY_MS} at most.
 *    In between, new positions stay those of the bundle, in which all names are kept.
 */
import { readFileSync } from 'node:fs';
import { SourceMap, type SourceMapPayload } from 'node:module';
import { fileURLToPath } from 'node:url';
import type { Clock } from '@ringwatch/kernel';

const MAPS_EVERY_MS = 10_000;
const POSITIONS_MAX = 2_000;
const POSITION = /(file:\/\/[^\s()]+\.js):(\d+):(\d+)/g;

export class SourceStacks {
  /** What stands for a position of a bundle. */
  readonly #known = new Map<string, string>();
  readonly #clock: Pick<Clock, 'monotonicMs'>;
  #nextReadMs = Number.NEGATIVE_INFINITY;

  constructor(clock: Pick<Clock, 'monotonicMs'>) {
    this.#clock = clock;
  }

  /** `stack` with every position that a map knows replaced by that of the source. */
  read(stack: string): string {
    const positions = Array.from(stack.matchAll(POSITION), ([position]) => position);
    if (positions.some((position) => !this.#known.has(position))) this.#learn(stack);
    return stack.replaceAll(POSITION, (position) => this.#known.get(position) ?? position);
  }

  #learn(stack: string): void {
    if (this.#clock.monotonicMs() < this.#nextReadMs) return;
    if (this.#known.size > POSITIONS_MAX) this.#known.clear();
    const maps = new Map<string, SourceMap | undefined>();
    for (const [position, url, line, column] of stack.matchAll(POSITION)) {
      if (this.#known.has(position)) continue;
      const file = url as string;
      if (!maps.has(file)) maps.set(file, mapOf(file));
      this.#known.set(position, sourceOf(maps.get(file), Number(line), Number(column)) ?? position);
    }
    this.#nextReadMs = this.#clock.monotonicMs() + MAPS_EVERY_MS;
  }
}

/** The map beside a file, if there is one that can be read. */
function mapOf(url: string): SourceMap | undefined {
  try {
    return new SourceMap(JSON.parse(readFileSync(`${fileURLToPath(url)}.map`, 'utf8')) as SourceMapPayload);
  } catch {
    return undefined; // No bundle, or one that was shipped without its maps.
  }
}

function sourceOf(map: SourceMap | undefined, line: number, column: number): string | undefined {
  const entry = map?.findEntry(line - 1, column - 1);
  if (entry === undefined || !('originalSource' in entry)) return undefined;
  const { originalSource, originalLine, originalColumn } = entry;
  return `${originalSource.replace(/^(\.\.?\/)+/, '')}:${originalLine + 1}:${originalColumn + 1}`;
}
