/**
 * The states of what is watched, one after the other, as an async iterator: who reads slowly gets the newest
 * state, not each. Several may follow one query.
 *
 * 1. No state is given twice, and none before another that is older: versions rise.
 * 2. What is given last is what the authority has.
 * 3. The first state was asked for after its reader began, so it is not older than what the reader knows. Who
 *    begins while Consul does not answer gets what other readers had last.
 *
 * Tested by states.spec.ts and libs/consul-client/src/watch/watches.suite.ts.
 */
import type { Fault, FaultCode } from '@ringwatch/kernel';
import { follow, tell, type Answer, type FollowOptions, type Query } from './follow.ts';

/** Orders the states of one watch: by generation, then by index. */
export interface Version {
  /** Rises when Consul's index went back, or came with other content: it has lost its state. */
  readonly generation: number;
  /** Consul's index of what is watched. */
  readonly index: number;
}

export interface State<T> {
  readonly value: T;
  readonly version: Version;
}

export interface WatchStatesOptions {
  /** Ends the watch. So does leaving the loop that reads it. */
  readonly signal?: AbortSignal;
  /** An attempt failed; the watch goes on. */
  readonly onFault?: (fault: Fault) => void;
  /** Consul answered, with or without news. */
  readonly onContact?: () => void;
}

/** What one reader sees of a query's answers. */
export interface View<T, V> {
  readonly select: (answer: Answer<T>) => Answer<V>;
  readonly isSame: (a: V, b: V) => boolean;
}

const HOPELESS: readonly FaultCode[] = ['invalid_argument', 'unimplemented'];

/** The states for one reader. */
class States<T, V> implements AsyncIterableIterator<State<V>> {
  #given: State<V> | undefined;
  #next: Answer<V> | undefined;
  #waiting: (() => void)[] = [];
  #isOver = false;
  #fault: Fault | undefined;

  constructor(
    private readonly view: View<T, V>,
    readonly options: WatchStatesOptions,
    private readonly onEnd: (states: States<T, V>) => void,
  ) {
    options.signal?.addEventListener('abort', this.#end, { once: true });
    if (options.signal?.aborted) this.#end();
  }

  [Symbol.asyncIterator](): this {
    return this;
  }

  /** True until there was a first answer. */
  get isNew(): boolean {
    return this.#given === undefined && this.#next === undefined;
  }

  take(answer: Answer<T>): void {
    const next = this.view.select(answer);
    const isOld = this.#given !== undefined && this.view.isSame(this.#given.value, next.value);
    this.#next = isOld ? undefined : next;
    if (!isOld) this.#wake();
  }

  /** Ends it by what no later attempt would cure. */
  fail(fault: Fault): void {
    this.#fault = fault;
    this.#end();
  }

  /** @throws {Fault} `invalid_argument` or `unimplemented`: Consul will never answer this. */
  async next(): Promise<IteratorResult<State<V>>> {
    while (this.#next === undefined && !this.#isOver)
      await new Promise<void>((resolve) => this.#waiting.push(resolve));
    const fault = this.#fault;
    this.#fault = undefined;
    if (fault !== undefined) throw fault;
    if (this.#next === undefined || this.#isOver) return { done: true, value: undefined };
    const { value, index } = this.#next;
    const { generation = 0, index: before = -1 } = this.#given?.version ?? {};
    this.#given = { value, version: { generation: generation + (index > before ? 0 : 1), index } };
    this.#next = undefined;
    return { done: false, value: this.#given };
  }

  async return(): Promise<IteratorResult<State<V>>> {
    this.#end();
    return { done: true, value: undefined };
  }

  #wake(): void {
    for (const resolve of this.#waiting.splice(0)) resolve();
  }

  readonly #end = (): void => {
    if (this.#isOver) return;
    this.#isOver = true;
    this.options.signal?.removeEventListener('abort', this.#end);
    this.#wake();
    this.onEnd(this);
  };
}

/** A query that is asked while its states are read. */
export class SharedQuery<T> {
  readonly #readers = new Set<States<T, never>>();
  /** Those that had begun when the query was asked last: its answer is for them. */
  #asking: readonly States<T, never>[] = [];
  #latest: Answer<T> | undefined;
  #end = new AbortController();
  /** Ends the wait for news. */
  #wait = new AbortController();

  constructor(
    private readonly query: Query<T>,
    private readonly options: Omit<FollowOptions, 'signal'>,
  ) {}

  read<V>(view: View<T, V>, options: WatchStatesOptions, onEnd: () => void): AsyncIterableIterator<State<V>> {
    const states = new States<T, V>(view, options, (ended) => {
      this.#readers.delete(ended as never);
      if (this.#readers.size === 0) this.#end.abort();
      onEnd();
    });
    if (options.signal?.aborted) return states;
    this.#readers.add(states as never);
    if (this.#readers.size === 1) this.#begin();
    else this.#wait.abort();
    return states;
  }

  #begin(): void {
    this.#end = new AbortController();
    const query: Query<T> = {
      ask: (index, signal) => this.#ask(index, signal),
      // To a new reader each answer is news.
      isSame: (a, b) => !this.#asking.some(({ isNew }) => isNew) && this.query.isSame(a, b),
    };
    const onState = (answer: Answer<T>): void => {
      this.#latest = answer;
      for (const reader of this.#asking) reader.take(answer);
    };
    const onFault = (fault: Fault): void => {
      // A query that has succeeded before is valid, so its failure comes from a proxy or the server.
      const isHopeless = this.#latest === undefined && HOPELESS.includes(fault.code);
      for (const reader of this.#readers) {
        tell(() => reader.options.onFault?.(fault));
        if (isHopeless) reader.fail(fault);
        else if (reader.isNew && this.#latest !== undefined) reader.take(this.#latest);
      }
    };
    const onContact = (): void => {
      for (const { options } of this.#readers) tell(() => options.onContact?.());
    };
    void follow(query, { onState, onFault, onContact }, { ...this.options, signal: this.#end.signal });
  }

  /** Waits for news after `index` only while no reader is new; one that comes meanwhile ends the wait. */
  async #ask(index: number | undefined, signal: AbortSignal): Promise<Answer<T>> {
    this.#asking = [...this.#readers];
    if (index === undefined || this.#asking.some(({ isNew }) => isNew))
      return this.query.ask(undefined, signal);
    this.#wait = new AbortController();
    try {
      return await this.query.ask(index, AbortSignal.any([signal, this.#wait.signal]));
    } catch (error) {
      if (signal.aborted || !this.#wait.signal.aborted) throw error;
      return this.#ask(undefined, signal);
    }
  }
}
