/** Sends each key list once. If a broker lacks a list, the request is repeated with all its lists. */
import type { PushedSamples, SampleClient } from '@ringwatch/broker-client/internal';
import { encodeListedBatch, type KeyList, type ListedBatch } from '@ringwatch/samples';

export class ListedSender {
  readonly #sent = new WeakSet<KeyList>();

  constructor(private readonly client: Pick<SampleClient, 'send'>) {}

  /** @throws {Fault} as {@link SampleClient.send}. */
  async send(batch: ListedBatch, signal: AbortSignal): Promise<PushedSamples> {
    const send = (isKnown: (list: KeyList) => boolean): Promise<PushedSamples> =>
      this.client.send(encodeListedBatch(batch, isKnown), signal);
    const first = await send((list) => this.#sent.has(list));
    const pushed = first.lacksKeyLists === true ? await send(() => false) : first;
    for (const { list } of batch.groups) this.#sent.add(list);
    return pushed;
  }
}
