/**
 * A circuit breaker per peer. A hung peer costs each call a timeout, and a query makes many calls. So after
 * one timeout, reads skip the peer until it responds to a probe in the background.
 */
import { Fault, type Clock } from '@ringwatch/kernel';
import type { ReadContext, ReadKind } from '../port/partition-reader.ts';
import type { ReplicaSource, RoutedRead, SourceMessage } from './replica-source.ts';
import { PEER_SILENT } from './silence.ts';

/** A peer is skipped for this long after a timeout. Each probe that times out extends the period. */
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
      if (isSilence(error)) {
        this.#skippedUntil.set(address, this.clock.monotonicMs() + SKIP_MS);
        // A peer that was only slow is back before the next read.
        if (!this.#probing.has(address)) void this.#probe(address);
      }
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
      if (!isSilence(error)) this.#skippedUntil.delete(address);
    } finally {
      this.#probing.delete(address);
    }
  }
}

function isSilence(error: unknown): boolean {
  return error instanceof Fault && error.reason === PEER_SILENT;
}
