import { HostScope } from '@ringwatch/access';
import { FakeClock, SeededRandom, settle } from '@ringwatch/kernel/fake';
import { afterEach, expect, test, vi } from 'vitest';
import { Parameters } from '../parameters.ts';
import { parseCacheControl, QueryCache, type BrokerResult } from './query-cache.ts';
import { AGE_MS_MAX, type SharedQuery, type SharedResults } from './shared-results.ts';

/** A broker call. Its result is the call itself, which shows a caller whose result it received. */
interface Call {
  readonly query: string;
  readonly startedMs: number;
  readonly deletions: number;
  readonly signal: AbortSignal;
  readonly isPartial: boolean;
  isEnded: boolean;
  end(fails: boolean): void;
}

const HEADERS = [
  [undefined, 0],
  ['max-age=1', 1_000],
  ['max-age=1', 1_000],
  ['max-age=600', AGE_MS_MAX],
  ['max-age=1, no-store', 0],
] as const;
const BYTES_MAX = 2_000;

class Model {
  readonly clock = new FakeClock();
  readonly cache = new QueryCache(BYTES_MAX, this.clock);
  readonly violations: string[] = [];
  readonly #random: SeededRandom;
  readonly #calls: Call[] = [];
  readonly #waiting = new Set<AbortController>();
  #deletions = 0;

  constructor(seed: number) {
    this.#random = new SeededRandom(seed);
  }

  async run(): Promise<string[]> {
    for (let i = 0; i < 300; i++) {
      const operation = this.#pick(['ask', 'ask', 'ask', 'end', 'end', 'leave', 'wait', 'delete']);
      if (operation === 'ask') void this.#ask();
      else if (operation === 'end') this.#pick(this.#running)?.end(this.#random.next() < 0.1);
      else if (operation === 'leave') this.#pick([...this.#waiting])?.abort();
      else if (operation === 'wait') await this.clock.advance(this.#pick([100, 500, 1_000, 3_000]) ?? 0);
      else if (this.#random.next() < 0.3) this.#delete();
      await settle();
      if ((this.cache.results?.usage.bytes ?? 0) > BYTES_MAX) this.violations.push('too large');
    }
    for (const caller of this.#waiting) caller.abort();
    await this.clock.advance(2 * AGE_MS_MAX);
    if (this.#running.length > 0) this.violations.push('a call outlives its callers');
    if (this.cache.results?.usage.bytes !== 0) this.violations.push('old results stay in memory');
    return this.violations;
  }

  get #running(): Call[] {
    return this.#calls.filter(({ isEnded }) => !isEnded);
  }

  #delete(): void {
    this.#deletions++;
    this.cache.results?.clear();
  }

  async #ask(): Promise<void> {
    const [cacheControl, ageMs] = this.#pick(HEADERS) ?? HEADERS[0];
    const [pattern = '*', url = ''] = [this.#pick(['*', 'a-*']), this.#pick(['?query=x', '?query=y'])];
    const [query, askedMs, deletions] = [pattern + url, this.clock.monotonicMs(), this.#deletions];
    const [caller, ended] = [new AbortController(), this.#calls.filter(({ isEnded }) => isEnded)];
    const [scope, parameters] = [new HostScope([pattern]), new Parameters(url)];
    const request = { path: 'query', parameters, cacheControl, scope, signal: caller.signal };
    const earlier = [...this.#calls];
    this.#waiting.add(caller);
    try {
      const { value } = await this.cache.serve(
        request,
        ({ signal }) => this.#call(query, signal),
        () => 100,
      );
      if (value.query !== query) this.violations.push('foreign');
      if (earlier.includes(value) && askedMs - value.startedMs >= ageMs) this.violations.push('stale');
      if (value.deletions < deletions) this.violations.push('deleted');
      if (value.isPartial && ended.includes(value)) this.violations.push('partial');
    } catch (error) {
      if (error !== 'failed' && !caller.signal.aborted) this.violations.push('cancelled by another caller');
    }
    this.#waiting.delete(caller);
  }

  #call(query: string, signal: AbortSignal): Promise<BrokerResult<Call>> {
    return new Promise((resolve, reject: (reason: unknown) => void) => {
      const [startedMs, isPartial] = [this.clock.monotonicMs(), this.#random.next() < 0.2];
      const end = (fails: boolean): void => {
        call.isEnded = true;
        if (fails) reject(signal.aborted ? 'aborted' : 'failed');
        else resolve({ value: call, isPartial, broker: undefined });
      };
      const call = { query, startedMs, deletions: this.#deletions, signal, isPartial, isEnded: false, end };
      signal.addEventListener('abort', () => end(true));
      this.#calls.push(call);
    });
  }

  #pick<T>(items: readonly T[]): T | undefined {
    return items[Math.floor(this.#random.next() * items.length)];
  }
}

afterEach(() => void vi.restoreAllMocks());

test.each([0, 1, 2, 3, 4, 5, 6, 7])('no caller receives a stale or foreign result: seed %i', async (seed) => {
  const model = new Model(seed);
  expect(await model.run()).toEqual([]);
  expect(model.cache.results?.usage.hits).toBeGreaterThan(0);
});

type Query = SharedQuery<unknown>;

test.each<[string, (query: Query) => Partial<Query>]>([
  ['foreign', ({ key }) => ({ key: key.replace('a-*', '*') })],
  ['stale', () => ({ maxAgeMs: Infinity })],
  ['partial', () => ({ bytesOf: () => 1 })],
  ['cancelled by another caller', ({ run, signal }) => ({ run: () => run(signal) })],
  ['a call outlives its callers', ({ run }) => ({ run: () => run(new AbortController().signal) })],
])('the model finds a planted bug: %s', { tags: ['full'] }, async (violation, change) => {
  const violations: string[] = [];
  for (let seed = 0; seed < 20 && !violations.includes(violation); seed++) {
    const model = new Model(seed);
    const results = model.cache.results as SharedResults;
    const get = results.get.bind(results);
    vi.spyOn(results, 'get').mockImplementation((query) => get({ ...query, ...change(query) }));
    violations.push(...(await model.run()));
  }
  expect(violations).toContain(violation);
});

test.each([
  [undefined, 0, false],
  ['Max-Age=2', 2_000, false],
  ['private, max-age="3", max-age=1', 1_000, false],
  ['max-age=-1, max-age=x, s-max-age=9', 0, false],
  ['no-cache', 0, true],
])('Cache-Control: %s', (header, maxAgeMs, noStore) => {
  expect(parseCacheControl(header)).toEqual({ maxAgeMs, noStore });
});
