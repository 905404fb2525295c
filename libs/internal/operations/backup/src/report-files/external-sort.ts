/** A stable merge sort that spills to a temporary file, so that its memory does not grow with the input. */
import { randomUUID } from 'node:crypto';
import { closeSync, openSync, readSync, unlinkSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { deserialize, serialize } from 'node:v8';
import { toFault } from '@ringwatch/kernel';
import { Failure } from '@ringwatch/operator-client';

export interface SortOptions<Item> {
  readonly compare: (a: Item, b: Item) => number;
  /** Estimates the memory of an item. */
  readonly bytesOf: (item: Item) => number;
  /** Memory for unsorted items. Default: 32 MiB. */
  readonly memoryBytes?: number | undefined;
}

/** A sorted sequence of items, stored as serialised blocks. */
type Run = readonly { readonly offset: number; readonly length: number }[];

const MEMORY_BYTES = 32 * 1024 * 1024;
/** Runs that are merged at once. One block of each is in memory. */
const FAN_IN = 64;

export class ExternalSort<Item> {
  readonly #options: SortOptions<Item>;
  readonly #memoryBytes: number;
  #items: Item[] = [];
  #bytes = 0;
  #runs: Run[] = [];
  #descriptor: number | undefined;
  #fileBytes = 0;

  constructor(options: SortOptions<Item>) {
    this.#options = options;
    this.#memoryBytes = options.memoryBytes ?? MEMORY_BYTES;
  }

  /** @param item must survive a structured clone. @throws {Failure} if the temporary file is not writable. */
  add(item: Item): void {
    this.#items.push(item);
    this.#bytes += this.#options.bytesOf(item);
    if (this.#bytes < this.#memoryBytes) return;
    this.#runs.push(this.#writeRun(this.#items.sort(this.#options.compare)));
    this.#items = [];
    this.#bytes = 0;
  }

  /** Returns all items in order. It may be called more than once. */
  sorted(): Iterable<Item> {
    const { compare } = this.#options;
    while (this.#runs.length > FAN_IN) {
      const runs = this.#runs;
      this.#runs = [];
      for (let at = 0; at < runs.length; at += FAN_IN) {
        const group = runs.slice(at, at + FAN_IN).map((run) => this.#readRun(run));
        this.#runs.push(this.#writeRun(merge(group, compare)));
      }
    }
    return merge([...this.#runs.map((run) => this.#readRun(run)), this.#items.sort(compare)], compare);
  }

  close(): void {
    if (this.#descriptor !== undefined) closeSync(this.#descriptor);
    this.#descriptor = undefined;
  }

  #writeRun(items: Iterable<Item>): Run {
    const run: Run[number][] = [];
    let block: Item[] = [];
    let bytes = 0;
    for (const item of items) {
      block.push(item);
      bytes += this.#options.bytesOf(item);
      if (bytes < this.#memoryBytes / FAN_IN) continue;
      run.push(this.#append(serialize(block)));
      [block, bytes] = [[], 0];
    }
    if (block.length > 0) run.push(this.#append(serialize(block)));
    return run;
  }

  #append(bytes: Buffer): Run[number] {
    try {
      writeFileSync((this.#descriptor ??= openTemporaryFile()), bytes);
    } catch (error) {
      const remedy = 'set TMPDIR to a folder with free space';
      throw new Failure(
        `cannot write a temporary sort file in ${tmpdir()}: ${toFault(error).detail}; ${remedy}`,
      );
    }
    this.#fileBytes += bytes.length;
    return { offset: this.#fileBytes - bytes.length, length: bytes.length };
  }

  *#readRun(run: Run): Generator<Item> {
    for (const { offset, length } of run) {
      const bytes = Buffer.alloc(length);
      readSync(this.#descriptor as number, bytes, 0, length, offset);
      yield* deserialize(bytes) as Item[];
    }
  }
}

/** The file is unlinked at once, so that a killed process leaves nothing behind. */
function openTemporaryFile(): number {
  const path = join(tmpdir(), `ringwatch-sort-${randomUUID()}`);
  const descriptor = openSync(path, 'wx+', 0o600);
  unlinkSync(path);
  return descriptor;
}

/** Merges sorted inputs pairwise. Of two equal items, that of the earlier input comes first. */
function* merge<Item>(
  inputs: readonly Iterable<Item>[],
  compare: SortOptions<Item>['compare'],
): Generator<Item> {
  if (inputs.length <= 1) return yield* inputs[0] ?? [];
  const half = Math.ceil(inputs.length / 2);
  const right = merge(inputs.slice(half), compare);
  let next = right.next();
  for (const item of merge(inputs.slice(0, half), compare)) {
    for (; next.done !== true && compare(next.value, item) < 0; next = right.next()) yield next.value;
    yield item;
  }
  for (; next.done !== true; next = right.next()) yield next.value;
}
