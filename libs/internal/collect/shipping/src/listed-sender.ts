/**
 * Sends samples with as few keys as the broker needs.
 *
 * 1. Every sample has its key until a response says that the broker accepts key lists.
 * 2. A list is then sent once. If a broker lacks it, the request is repeated with all its lists.
 * 3. A broker of an earlier release refuses lists as malformed, and the request is repeated with keys.
 */
import type { PushedSamples, SampleClient } from '@ringwatch/broker-client/internal';
import { Fault, toFault } from '@ringwatch/kernel';
import {
  encodeListedBatch,
  encodeSampleBatch,
  expandSamples,
  type KeyList,
  type ListedBatch,
} from '@ringwatch/samples';

export class ListedSender {
  readonly #sent = new WeakSet<KeyList>();
  #usesLists = false;

  constructor(private readonly client: Pick<SampleClient, 'send'>) {}

  /** @throws {Fault} as {@link SampleClient.send}. */
  async send(batch: ListedBatch, signal: AbortSignal): Promise<PushedSamples> {
    const listed = this.#usesLists ? await this.#sendLists(batch, signal) : undefined;
    if (listed !== undefined) return listed;
    const keyed = encodeSampleBatch([expandSamples(batch.groups)], batch.metadata);
    const pushed = await this.client.send(keyed, signal);
    this.#usesLists = pushed.acceptsKeyLists === true;
    return pushed;
  }

  /** Returns undefined if the broker cannot decode the request. */
  async #sendLists(batch: ListedBatch, signal: AbortSignal): Promise<PushedSamples | undefined> {
    const send = (isKnown: (list: KeyList) => boolean): Promise<PushedSamples> =>
      this.client.send(encodeListedBatch(batch, isKnown), signal);
    try {
      const first = await send((list) => this.#sent.has(list));
      const pushed = first.lacksKeyLists === true ? await send(() => false) : first;
      if (pushed.lacksKeyLists === true) throw new Fault('invalid_argument', 'the broker ignores key lists');
      for (const { list } of batch.groups) this.#sent.add(list);
      return pushed;
    } catch (error) {
      if (toFault(error).code !== 'invalid_argument') throw error;
      this.#usesLists = false;
      return undefined;
    }
  }
}
