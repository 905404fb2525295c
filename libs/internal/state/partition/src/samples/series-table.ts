/**
 * The active series of one host: those that have a sample in the retained log. Entries refer to them by
 * number.
 *
 * 1. A new series gets the lowest free number when its entry is applied, so all replicas agree.
 * 2. Only a trim frees a number, and only if no retained entry uses it. A number therefore means the same
 *    series in all retained entries.
 * 3. A deleted series keeps its number for those entries, but is not active until its next sample.
 *
 * Hot path: the table is mutated in place, and has no object per series besides its key.
 */
import { ByteReader, ByteWriter } from '@ringwatch/metrics';
import { hasHostName, HistogramSeries } from '@ringwatch/samples';
import { readKeys, writeKeys } from './key-list.ts';
import { isMachineKey } from './machine-metrics.ts';
import { viewOf, type SampleGroup } from './sample-block.ts';

const GROWTH = 1.25;
const VARINT_BYTES_MAX = 8;
const NO_NUMBERS: readonly number[] = [];

let codes = new Int32Array(4_096);
const out = new ByteWriter();

export class SeriesTable {
  /** The index of the trim entry that last freed a number. Numbers that were read before it may be wrong. */
  freedIndex = 0;
  /** Whether a key that this object has added may have the label `host_name`. */
  hasHostName = false;
  /** Whether a key that this object has added identifies a machine. */
  hasMachineKey = false;
  /** The active series that store histograms. */
  readonly histograms = new HistogramSeries();
  #keyLength = 0;
  /** By number. Undefined for a free number. */
  readonly #keys: (string | undefined)[] = [];
  readonly #numbers = new Map<string, number>();
  /** By number, the index of the newest entry that uses it. */
  #lastIndexes = new Float64Array(0);
  /** The free numbers below {@link capacity}, highest first. */
  #free: number[] = [];
  /** The numbers of the deleted series. */
  readonly #inactive = new Set<number>();
  /** The encoded keys, which snapshots reuse until a series is added or freed. */
  #savedKeys: Buffer | undefined;

  get size(): number {
    return this.#numbers.size - this.#inactive.size;
  }

  /** All numbers are below this. */
  get capacity(): number {
    return this.#keys.length;
  }

  /** The total length of the keys, in UTF-16 code units. */
  get keyLength(): number {
    return this.#keyLength;
  }

  get inactiveNumbers(): number[] {
    return [...this.#inactive].sort((a, b) => a - b);
  }

  /**
   * Returns the number of an active series.
   * @param guess a likely number. Senders keep their order, and a right guess avoids a cache miss.
   */
  numberOf(key: string, guess = 0): number | undefined {
    const number = this.#lookUp(key, guess);
    return number === undefined || this.isActive(number) ? number : undefined;
  }

  /** False for the number of a deleted series. */
  isActive(number: number): boolean {
    return this.#inactive.size === 0 || !this.#inactive.has(number);
  }

  #lookUp(key: string, guess: number): number | undefined {
    return guess < this.#keys.length && this.#keys[guess] === key ? guess : this.#numbers.get(key);
  }

  keyOf(number: number): string | undefined {
    return this.#keys[number];
  }

  /** Returns the keys of the active series in the order of their numbers. */
  keys(): string[] {
    return this.#keys.filter((key, number): key is string => key !== undefined && this.isActive(number));
  }

  deactivate(isDeleted: (key: string, number: number) => boolean): void {
    for (const [number, key] of this.#keys.entries()) {
      if (key === undefined || !this.isActive(number) || !isDeleted(key, number)) continue;
      this.#inactive.add(number);
      this.#countKey(key, -1);
    }
  }

  /** Adds the new series of a group, and records that entry `index` uses all its series. */
  apply(group: SampleGroup, index: number, isCopy = false): void {
    const { keyList, count } = group;
    const numbers = keyList && readKeys(keyList).map((key) => this.#numbers.get(key) ?? this.#add(key));
    if (codes.length < count) codes = new Int32Array(count);
    group.readCodes(numbers ?? NO_NUMBERS, codes, 0);
    const lastIndexes = this.#lastIndexes;
    for (let i = 0; i < count; i++) lastIndexes[(codes[i] as number) >> 1] = index;
    if (isCopy || this.#inactive.size === 0) return;
    for (let i = 0; i < count; i++) {
      const number = (codes[i] as number) >> 1;
      if (this.#inactive.delete(number)) this.#countKey(this.#keys[number] as string, 1);
    }
  }

  /** Calls `SampleGroup.readCodes` for a group of a retained entry. @returns the numbers of its keys. */
  readCodes(group: SampleGroup, into: Int32Array, start: number): readonly number[] {
    const { keyList } = group;
    const numbers = keyList ? this.#numbersOf(readKeys(keyList)) : NO_NUMBERS;
    group.readCodes(numbers, into, start);
    return numbers;
  }

  /** Keys that were added together usually have consecutive numbers, and then need no hashing. */
  #numbersOf(keys: readonly string[]): number[] {
    const numbers: number[] = [];
    for (const key of keys) numbers.push(this.#lookUp(key, (numbers.at(-1) ?? -1) + 1) as number);
    return numbers;
  }

  /**
   * Replaces the table's copy of a key by the caller's equal string. Decoders reuse their strings, so the key
   * is then in memory once, and lookups compare it by identity. The replicated state does not change.
   */
  share(key: string): void {
    const number = this.#numbers.get(key);
    if (number === undefined) return;
    this.#numbers.delete(key);
    this.#numbers.set(key, number);
    this.#keys[number] = key;
  }

  /** Returns true if {@link trim} would free a series. */
  hasSeriesBefore(firstIndex: number): boolean {
    const [keys, lastIndexes] = [this.#keys, this.#lastIndexes];
    for (let number = 0; number < keys.length; number++)
      if ((lastIndexes[number] as number) < firstIndex && keys[number] !== undefined) return true;
    return false;
  }

  /** Frees the series that only entries before `firstIndex` use. `index` is the trim entry's. */
  trim(firstIndex: number, index: number): void {
    for (const [number, key] of this.#keys.entries()) {
      if (key === undefined || (this.#lastIndexes[number] as number) >= firstIndex) continue;
      this.#numbers.delete(key);
      this.#keys[number] = undefined;
      if (this.isActive(number)) this.#countKey(key, -1);
      this.#inactive.delete(number);
    }
    this.freedIndex = index;
    this.#savedKeys = undefined;
    this.#listFreeNumbers();
  }

  /**
   * Serializes the table: varint capacity | per number, varint 0 if it is free and otherwise 1 plus the age
   * of its last use in entries before `appliedIndex` | the key list.
   */
  save(appliedIndex: number): Buffer {
    if (this.#savedKeys === undefined) {
      out.at = 0;
      writeKeys(
        out,
        this.#keys.filter((key) => key !== undefined),
      );
      this.#savedKeys = Buffer.allocUnsafeSlow(out.at);
      this.#savedKeys.set(out.bytes.subarray(0, out.at));
    }
    const [keys, lastIndexes] = [this.#keys, this.#lastIndexes];
    out.at = 0;
    out.reserve((keys.length + 1) * VARINT_BYTES_MAX);
    out.varint(keys.length);
    for (let number = 0; number < keys.length; number++)
      out.varint(keys[number] === undefined ? 0 : 1 + appliedIndex - (lastIndexes[number] as number));
    return Buffer.concat([out.bytes.subarray(0, out.at), this.#savedKeys]);
  }

  /** Restores the output of {@link save}. @throws if it is corrupt. */
  static restore(bytes: Buffer, appliedIndex: number, freedIndex: number): SeriesTable {
    const reader = new ByteReader(viewOf(bytes), 0);
    const capacity = reader.varint();
    if (capacity > bytes.length) throw new RangeError(`a series table cannot have ${capacity} numbers`);
    const ages = Array.from({ length: capacity }, () => reader.varint());
    const keys = readKeys(bytes.subarray(reader.at));
    const table = new SeriesTable();
    table.freedIndex = freedIndex;
    table.#lastIndexes = Float64Array.from(ages, (age) => 1 + appliedIndex - age);
    let next = 0;
    for (const age of ages) {
      const key = age === 0 ? undefined : keys[next++];
      if (key === undefined) table.#keys.push(undefined);
      else table.#add(key);
    }
    if (next !== keys.length) throw new RangeError(`${keys.length} keys do not match ${next} numbers`);
    table.#listFreeNumbers();
    return table;
  }

  #add(key: string): number {
    const number = this.#free.pop() ?? this.#keys.length;
    if (number === this.#lastIndexes.length) this.#resize(Math.ceil(number * GROWTH) + 8);
    this.#keys[number] = key;
    this.#numbers.set(key, number);
    this.#countKey(key, 1);
    this.hasHostName ||= hasHostName(key);
    this.hasMachineKey ||= isMachineKey(key);
    this.#savedKeys = undefined;
    return number;
  }

  #countKey(key: string, sign: 1 | -1): void {
    this.#keyLength += sign * key.length;
    this.histograms.update(key, sign);
  }

  #listFreeNumbers(): void {
    const keys = this.#keys;
    keys.length = keys.findLastIndex((key) => key !== undefined) + 1;
    if (keys.length * 2 < this.#lastIndexes.length) this.#resize(keys.length);
    this.#free = [];
    for (let number = keys.length - 1; number >= 0; number--)
      if (keys[number] === undefined) this.#free.push(number);
  }

  #resize(length: number): void {
    const lastIndexes = new Float64Array(length);
    lastIndexes.set(this.#lastIndexes.subarray(0, length));
    this.#lastIndexes = lastIndexes;
  }
}
