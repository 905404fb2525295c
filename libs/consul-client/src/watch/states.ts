/**
 * An async iterator over the states of a watch. A slow reader gets the newest state and skips the others.
 * Several readers can share one query.
 *
 * 1. Versions strictly increase, so no state is repeated or reordered.
 * 2. The last state delivered is Consul's current state.
 * 3. A reader's first state is queried after the reader started, so it reflects the reader's earlier writes.
 * A
 *    reader that starts during an outage gets the last state of the other readers.
 *
 * Tested by states.spec.ts and libs/consul-client/src/watch/watches.suite.ts.
 */
import type { Fault, FaultCode } from '@ringwatch/kernel';
import { follow, notify, type Answer, type FollowOptions, type Query } from './follow.ts';

/** Orders the states of one watch: by generation, then by index. */
export interface Version {
  /** Increases when Consul loses its state: the index decreased, or was reused for different content. */
  readonly generation: number;
  /** Consul's index of the watched data. */
  readonly index: number;
}

export interface State<T> {
  readonly value: T;
  readonly version: Version;
}

export interface WatchStatesOptions {
  /** Ends the watch. Leaving the `for await` loop ends it too. */
  readonly signal?: AbortSignal;
  /** Called when a query fails. The watch continues. */
  readonly onFault?: (fault: Fault) => void;
  /** Called after every successful query, whether or not anything changed. */
  readonly onContact?: () => void;
}

/** One reader's projection of a query's results. */
export interface View<T, V> {
  readonly select: (answer: Answer<T>) => Answer<V>;
  readonly isSame: (a: V, b: V) => boolean;
}

const PERMANENT_CODES: readonly FaultCode[] = ['invalid_argument', 'unimplemented'];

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

  /** True until the reader has received a first result. */
  get isNew(): boolean {
    return this.#given === undefined && this.#next === undefined;
  }

  take(answer: Answer<T>): void {
    const next = this.view.select(answer);
    const isOld = this.#given !== undefined && this.view.isSame(this.#given.value, next.value);
    this.#next = isOld ? undefined : next;
    if (!isOld) this.#wake();
  }

  /** Ends the iterator with a permanent fault. */
  fail(fault: Fault): void {
    this.#fault = fault;
    this.#end();
  }

  /** @throws {Fault} `invalid_argument` or `unimplemented` if the query can never succeed. */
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

/** A query that runs while it has readers. */
export class SharedQuery<T> {
  readonly #readers = new Set<States<T, never>>();
  /** The readers that existed when the current query was sent. Only they receive its result. */
  #asking: readonly States<T, never>[] = [];
  #latest: Answer<T> | undefined;
  #end = new AbortController();
  /** Interrupts the current blocking query. */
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
      // A new reader needs the result even if it is unchanged.
      isSame: (a, b) => !this.#asking.some(({ isNew }) => isNew) && this.query.isSame(a, b),
    };
    const onState = (answer: Answer<T>): void => {
      this.#latest = answer;
      for (const reader of this.#asking) reader.take(answer);
    };
    const onFault = (fault: Fault): void => {
      // A query that has succeeded before is valid, so its failure comes from a proxy or the server.
      const isPermanent = this.#latest === undefined && PERMANENT_CODES.includes(fault.code);
      for (const reader of this.#readers) {
        notify(() => reader.options.onFault?.(fault));
        if (isPermanent) reader.fail(fault);
        else if (reader.isNew && this.#latest !== undefined) reader.take(this.#latest);
      }
    };
    const onContact = (): void => {
      for (const { options } of this.#readers) notify(() => options.onContact?.());
    };
    void follow(query, { onState, onFault, onContact }, { ...this.options, signal: this.#end.signal });
  }

  /** Blocks on `index` only while no reader is new. A reader that joins interrupts the wait. */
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
