/** A gateway's client for silences and receivers, with the failover of queries. */
import type { ChangeSilenceRequest, SilencesReply, TestReceiversReply } from '@ringwatch/contracts';
import { unary } from './broker-link.ts';
import { BrokerPool, type BrokerPoolOptions } from './broker-pool.ts';

const DEADLINE_MS = 10_000;
/** Longer than the timeout of any receiver. */
const TEST_DEADLINE_MS = 30_000;

export class AlertClient {
  readonly #pool: BrokerPool;

  constructor(options: BrokerPoolOptions) {
    this.#pool = new BrokerPool(options);
  }

  listSilences(hosts: readonly string[], signal: AbortSignal): Promise<SilencesReply> {
    return this.#pool.callAny(unary('listSilences', { hosts }), { deadlineMs: DEADLINE_MS, signal });
  }

  changeSilence(request: ChangeSilenceRequest, signal: AbortSignal): Promise<SilencesReply> {
    return this.#pool.callAny(unary('changeSilence', request), { deadlineMs: DEADLINE_MS, signal });
  }

  testReceivers(name: string, signal: AbortSignal): Promise<TestReceiversReply> {
    return this.#pool.callAny(unary('testReceivers', { name }), { deadlineMs: TEST_DEADLINE_MS, signal });
  }

  close(): void {
    this.#pool.close();
  }
}
