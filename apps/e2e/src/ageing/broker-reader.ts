/** Reads from one broker, and accepts only responses that claim to be complete. */
import { setTimeout as delay } from 'node:timers/promises';
import { BrokerQueries } from '@ringwatch/broker-client';
import type { GetMetricsRequest, QueryRequest } from '@ringwatch/contracts';
import { Fault } from '@ringwatch/kernel';
import { reportsOfResponse, toPlain, type PlainReport } from '@ringwatch/metrics';
import type { ChildApp } from '@ringwatch/testing';
import { clientCredentials } from '../client-credentials.ts';

const DEADLINE_MS = 60_000;
const COMPLETE_WITHIN_MS = 180_000;
const RETRY_MS = 500;

export interface Explanation {
  readonly reads: Readonly<Record<string, { readonly count: number } | undefined>>;
  readonly samples: number;
  readonly tiers: Readonly<Record<'logReports' | 'chunks' | 'pages' | 'blocks' | 'blockBytes', number>>;
}

export interface QueryOutcome<T> {
  readonly data: T;
  readonly explanation: Explanation;
}

export class BrokerReader {
  /** The faults of the responses that failed or reported a gap, and were requested again. */
  readonly retried: string[] = [];
  readonly address: string;
  /** The text of a gap that a response may report. */
  allowedGap: string | undefined;
  readonly #queries: BrokerQueries;

  constructor({ grpc }: Pick<ChildApp, 'grpc'>) {
    this.address = grpc;
    const credentials = clientCredentials();
    this.#queries = new BrokerQueries({ brokers: [grpc], credentials, deadlineMs: DEADLINE_MS });
  }

  /** Runs `use` with a reader that is closed afterwards. */
  static async with<T>(
    broker: Pick<ChildApp, 'grpc'>,
    use: (reader: BrokerReader) => Promise<T>,
  ): Promise<T> {
    const reader = new BrokerReader(broker);
    return use(reader).finally(() => reader.#queries.close());
  }

  query<T>(request: Partial<QueryRequest>): Promise<QueryOutcome<T>> {
    return this.#untilComplete(async () => {
      const response = await this.#queries.query({ ...request, explain: true });
      if (!response.warnings.every((warning) => this.#isAllowed(warning)))
        throw new Fault('unavailable', `${JSON.stringify(request)}: ${response.warnings.join('; ')}`);
      const explanation = JSON.parse(response.explanation ?? '{}') as Explanation;
      return { data: response.json() as T, explanation };
    });
  }

  getReports(request: GetMetricsRequest): Promise<PlainReport[]> {
    return this.#untilComplete(async () => {
      const reply = await this.#queries.getMetrics(request);
      const { partial = false, missing = [] } = reply.completeness ?? {};
      const isAllowed = missing.length > 0 && missing.every(({ why }) => this.#isAllowed(why));
      if (partial && !isAllowed)
        throw new Fault('unavailable', `${JSON.stringify(request)}: ${JSON.stringify(reply.completeness)}`);
      return reportsOfResponse(reply).map(toPlain);
    });
  }

  #isAllowed(gap: string): boolean {
    return this.allowedGap !== undefined && gap.includes(this.allowedGap);
  }

  async #untilComplete<T>(read: () => Promise<T>): Promise<T> {
    const deadlineMs = performance.now() + COMPLETE_WITHIN_MS;
    for (;;) {
      try {
        return await read();
      } catch (error) {
        if (!(error instanceof Fault) || performance.now() > deadlineMs) throw error;
        this.retried.push(error.detail);
      }
      await delay(RETRY_MS);
    }
  }
}
