import { setTimeout as delay } from 'node:timers/promises';
import { backoffMs, toFault } from '@ringwatch/kernel';
import { systemRandom } from '@ringwatch/kernel/system';

const ATTEMPTS_MAX = 15;
const BACKOFF_BASE_MS = 500;
const BACKOFF_MAX_MS = 10_000;

/** Retries a query with backoff, because brokers may restart or elect a leader. */
export async function retryQuery<R>(query: () => Promise<R>): Promise<R> {
  for (let attempt = 0; ; attempt++) {
    try {
      return await query();
    } catch (error) {
      const { code, retryable } = toFault(error);
      const isTransient = retryable || code === 'deadline_exceeded';
      if (!isTransient || attempt === ATTEMPTS_MAX) throw error;
      await delay(backoffMs(systemRandom, attempt, BACKOFF_BASE_MS, BACKOFF_MAX_MS));
    }
  }
}
