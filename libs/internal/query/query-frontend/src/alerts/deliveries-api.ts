/** Lists the recent messages of the brokers and of this gateway. */
import type { Notifier, RecentMessage } from '@ringwatch/alerting';
import type { AlertClient } from '@ringwatch/broker-client/internal';
import { toFault } from '@ringwatch/kernel';
import { brokerFault } from '../broker-fault.ts';
import type { DeliveriesResponse } from './alert-schemas.ts';
import type { Caller } from './rules-api.ts';

export class DeliveriesApi {
  constructor(
    private readonly brokers: Pick<AlertClient, 'listDeliveries'>,
    private readonly notifier: Pick<Notifier, 'recentMessages'>,
  ) {}

  /** A message may be about any host, so a caller that is limited to some hosts gets none. */
  async list({ scope, signal }: Caller): Promise<DeliveriesResponse> {
    if (!scope.isAll) return { deliveries: [], warnings: ['only a token for all hosts can read deliveries'] };
    const warnings: string[] = [];
    const { messages } = await this.brokers.listDeliveries(signal).catch((error: unknown) => {
      const why = brokerFault(toFault(error)).detail;
      warnings.push(`partial response: the brokers' deliveries are missing: ${why}`);
      return { messages: [] };
    });
    const all = [...(messages as readonly RecentMessage[]), ...this.notifier.recentMessages]
      .reverse()
      .sort((a, b) => b.atMs - a.atMs);
    return { deliveries: all.map(({ atMs, ...fields }) => ({ time: atMs / 1_000, ...fields })), warnings };
  }
}
