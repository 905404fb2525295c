import { setTimeout as delay } from 'node:timers/promises';
import type { Completeness } from '@ringwatch/contracts';
import { backoffMs, toFault } from '@ringwatch/kernel';
import { systemRandom } from '@ringwatch/kernel/system';
import { ElectionWait, mayBeBehind } from './election-wait.ts';

const ATTEMPTS_MAX = 15;
const BACKOFF_BASE_MS = 500;
const BACKOFF_MAX_MS = 10_000;

/** A process runs one command, so its reads share the wait. */
const election = new ElectionWait();

/** As {@link retryQuery}, but also repeats a query whose response is partial because of an election. */
export function retryRead<R extends { readonly completeness?: Completeness | undefined }>(
  query: () => Promise<R>,
): Promise<R> {
  return election.run(() => retryQuery(query), mayBeBehind);
}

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
