/** Reads the state of cluster version 9, in the same way for the writer and for the tests. */
import type { BrokerResponses } from '@ringwatch/contracts/internal/http';
import { request } from '../json-request.ts';

export const BACKUP_SCHEDULE = { destination: '/srv/backups', everyMs: 86_400_000, isComplete: true };
/** The receiver that the release has notified. */
export const NOTIFIED_RECEIVER = 'pager';

export async function readDeliveries(gateway: string): Promise<readonly object[]> {
  const response = await request(`${gateway}/api/v1/deliveries`);
  const { deliveries } = response as { deliveries: { receiver: string }[] };
  return deliveries.filter(({ receiver }) => receiver === NOTIFIED_RECEIVER);
}

export async function readHaPairs(broker: string): Promise<readonly object[]> {
  const { pairs } = (await request(`${broker}/api/v1/ha-pairs`)) as BrokerResponses['listHaPairs'];
  return pairs.map(({ name, elected, client, first, replicas }) => ({
    name,
    elected,
    client,
    first,
    replicas,
  }));
}
