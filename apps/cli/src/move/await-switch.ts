import { setTimeout as delay } from 'node:timers/promises';
import { showProgress, type BrokerApi } from '@ringwatch/operator-client';

const POLL_MS = 500;
const POLLS_MAX = 30;

/**
 * Waits for the switch to Redis, which the brokers commit a few seconds after their restart.
 * It never rejects: the move itself names the obstacle to a switch that stays pending.
 */
export async function awaitSwitch(broker: BrokerApi): Promise<void> {
  for (let poll = 0; poll < POLLS_MAX; poll++) {
    if (!(await isPending(broker).catch(() => false))) return;
    showProgress('waiting for the switch to Redis');
    await delay(POLL_MS);
  }
}

async function isPending(broker: BrokerApi): Promise<boolean> {
  const { members } = await broker.cluster();
  const apis = members.map((member) => broker.reach(member, members));
  const statuses = await Promise.all(apis.map((api) => api.status()));
  return statuses.some(({ storeSwitch }) => storeSwitch?.phase === 'embedded');
}
