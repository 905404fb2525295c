/**
 * A circuit breaker per peer. A hung peer costs each call a timeout, and a query makes many calls. So after
 * one timeout, reads prefer other replicas, and a probe runs in the background. If the probe times out too,
 * reads skip the peer until it responds.
 */
import type { Clock } from '@ringwatch/kernel';
import type { ReadContext, ReadKind } from '../partition-reader.ts';
import type { ReplicaSource, RoutedRead, SourceMessage } from '../replica-source.ts';
import { isSilence } from './silence.ts';

/** A peer is skipped for this long after each probe that times out. */
const SKIP_MS = 10_000;
const PROBE: RoutedRead = { kind: 'partitions', partitions: [], request: {} };

export class PeerBreaker {
  /** By address: the monotonic time at which the peer is tried again. */
  readonly #skippedUntil = new Map<string, number>();
  readonly #probing = new Set<string>();

  constructor(
    private readonly sourceAt: (address: string) => ReplicaSource,
    private readonly clock: Clock,
  ) {}

  /** Whether reads may use the peer. Starts a probe of a peer that is skipped. */
  admits(address: string): boolean {
    if (this.clock.monotonicMs() >= (this.#skippedUntil.get(address) ?? -Infinity)) {
      this.#skippedUntil.delete(address);
      return true;
    }
    if (!this.#probing.has(address)) void this.#probe(address);
    return false;
  }

  /** Whether a call to the peer has timed out, and its probe is still running. */
  suspects(address: string): boolean {
    return this.#probing.has(address);
  }

  sourceOf(address: string): ReplicaSource {
    return { serve: (read, context) => this.#serve(address, read, context) };
  }

  async *#serve<K extends ReadKind>(
    address: string,
    read: RoutedRead<K>,
    context: ReadContext,
  ): AsyncGenerator<SourceMessage<K>> {
    try {
      yield* this.sourceAt(address).serve(read, context);
    } catch (error) {
      if (isSilence(error) && !this.#probing.has(address)) void this.#probe(address);
      throw error;
    }
  }

  /** A quick failure also ends the skipping, because it costs a read no time. */
  async #probe(address: string): Promise<void> {
    this.#probing.add(address);
    try {
      const messages = this.#serve(address, PROBE, { signal: new AbortController().signal });
      while ((await messages.next()).done !== true) this.#skippedUntil.delete(address);
    } catch (error) {
      if (isSilence(error)) this.#skippedUntil.set(address, this.clock.monotonicMs() + SKIP_MS);
      else this.#skippedUntil.delete(address);
    } finally {
      this.#probing.delete(address);
    }
  }
}
