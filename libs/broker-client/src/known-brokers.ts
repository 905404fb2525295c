/**
 * Extends a sender's configured brokers by other members of their cluster, so that it can fail over.
 *
 * 1. An advertised address is used only after the broker there has returned the same cluster id, with the
 *    sender's credentials. An unreachable address, another TLS name or another cluster gets no data.
 * 2. The configured brokers always stay in the list, and only they determine the cluster id.
 * 3. While no broker responds, the list does not change.
 */
import type { ChannelCredentials } from '@grpc/grpc-js';
import { RoutingServiceClient, type GetLeadersReply } from '@ringwatch/contracts';
import { Fault, sleep, toFault, type Clock, type Logger, type Random } from '@ringwatch/kernel';
import { brokersIn, CHANNEL_OPTIONS, orderBrokers, type BrokerList } from './channel.ts';
import { FailoverCaller } from './failover-caller.ts';
import { isUsableAddress } from './leader-map.ts';

export interface KnownBrokersOptions {
  readonly brokers: BrokerList;
  readonly credentials: ChannelCredentials;
  /** Identifies the sender. Its hash spreads senders over the members. */
  readonly key: string;
  readonly clock: Clock;
  readonly random: Random;
  readonly logger: Logger;
}

/** The maximum number of advertised addresses that one refresh verifies. */
const LEARNED_MAX = 4;
const TIMEOUT_MS = 5_000;
/** The delay between refreshes grows fourfold from the first value. Jitter extends it by up to 100%. */
const REFRESH_MS = { first: 2_000, max: 300_000, maxAfterFailure: 30_000 };

export class KnownBrokers {
  #learned: readonly string[] = [];
  #unusable = new Set<string>();
  #clusterId: string | undefined;

  constructor(private readonly options: KnownBrokersOptions) {}

  /** The configured brokers, and then the verified members. */
  readonly list = (): readonly string[] => [
    ...new Set([...brokersIn(this.options.brokers), ...this.#learned]),
  ];

  /** Refreshes the list until `signal` aborts. */
  async run(signal: AbortSignal): Promise<void> {
    const { clock, random } = this.options;
    for (let delayMs = REFRESH_MS.first; !signal.aborted; delayMs *= 4) {
      const hasResponse = await this.refresh(signal);
      delayMs = Math.min(delayMs, hasResponse ? REFRESH_MS.max : REFRESH_MS.maxAfterFailure);
      await sleep(clock, delayMs * (1 + random.next()), signal);
    }
  }

  /** Returns false if no broker of the cluster responded. */
  async refresh(signal: AbortSignal): Promise<boolean> {
    const { brokers, key } = this.options;
    const configured = brokersIn(brokers);
    for (const source of [...orderBrokers(configured, key), ...this.#learned]) {
      const reply = await this.#request(source, signal);
      if (reply instanceof Fault) continue;
      if (configured.includes(source)) this.#clusterId = reply.clusterId;
      if (reply.clusterId !== this.#clusterId) continue;
      const members = reply.members?.addresses ?? [];
      const others = members.filter(
        (address) => !configured.includes(address) && isUsableAddress(address, source),
      );
      // Another address of a cluster's only member is no alternative.
      const hasAlternatives = members.length > 1 && others.length > 0;
      await this.#verify(hasAlternatives ? orderBrokers(others, key).slice(0, LEARNED_MAX) : [], signal);
      return true;
    }
    return false;
  }

  async #verify(addresses: readonly string[], signal: AbortSignal): Promise<void> {
    const unusable = new Set<string>();
    const check = async (broker: string): Promise<void> => {
      const reply = await this.#request(broker, signal);
      if (!(reply instanceof Fault) && reply.clusterId === this.#clusterId) return;
      unusable.add(broker);
      if (this.#unusable.has(broker) || signal.aborted) return;
      const detail = reply instanceof Fault ? reply.detail : 'the broker belongs to another cluster';
      this.options.logger.info(
        { broker, detail },
        'cannot fail over to an advertised address; list the broker in --brokers',
      );
    };
    await Promise.all(addresses.map(check));
    this.#unusable = unusable;
    this.#learned = addresses.filter((address) => !unusable.has(address));
  }

  async #request(broker: string, signal: AbortSignal): Promise<GetLeadersReply | Fault> {
    const connect = (): RoutingServiceClient =>
      new RoutingServiceClient(broker, this.options.credentials, CHANNEL_OPTIONS);
    const caller = new FailoverCaller(() => [broker], connect, TIMEOUT_MS);
    try {
      return await caller.call<GetLeadersReply>((client, ...rest) => client.getLeaders({}, ...rest), signal);
    } catch (error) {
      return toFault(error);
    } finally {
      caller.close();
    }
  }
}
