/**
 * The typed queries of `MonitorService`. Light queries run on the calling thread. Stepped queries,
 * aggregates, Top-K and the latest reports of a past time run in the query thread. All of them use only the
 * read port.
 */
import { Fault, toFault } from '@ringwatch/kernel';
import { systemClock } from '@ringwatch/kernel/system';
import { getHost, latestReports, listHosts, readHostPage } from '../consumers/typed/host-listings.ts';
import { withImportWarning } from '../consumers/typed/import-warnings.ts';
import { rawReports } from '../consumers/typed/raw-reports.ts';
import { asBuffer } from '../port/packed-reports.ts';
import { createSources } from '../select/source-list.ts';
import { QueryContext, type QueryContextOptions } from '../sources/query-context.ts';
import { QueryProfile } from '../sources/query-profile.ts';
import type { DeletionPlan } from '../consumers/deletion/plan-deletion.ts';
import { runQuery } from '../thread/query-kinds.ts';
import type { QueryThread } from '../thread/query-thread.ts';
import type { FinishedQuery } from '../thread/slow-query-log.ts';
import type * as wire from '@ringwatch/contracts';

export interface MonitorOptions extends Pick<QueryContextOptions, 'reader' | 'partitionCount' | 'limits'> {
  /** Without a thread, as in simulations, every query runs on the calling thread and has no timeout. */
  readonly thread?: Pick<QueryThread, 'run'>;
  /** Called after each light query. */
  readonly onFinished?: (query: FinishedQuery) => void;
}

/** Each method takes a signal that cancels the query, and throws a `Fault`. */
export class Monitor {
  readonly #thread: Pick<QueryThread, 'run'>;

  constructor(private readonly options: MonitorOptions) {
    this.#thread = options.thread ?? {
      run: (kind, request, signal) => this.#runHere(signal, (context) => runQuery(kind, request, context)),
    };
  }

  async getMetrics(request: wire.GetMetricsRequest, signal?: AbortSignal): Promise<wire.GetMetricsReply> {
    const reply = await this.#readMetrics(request, signal);
    const isExplained = request.packed === true || reply.completeness?.partial === true;
    if (isExplained || (reply.reports.length > 0 && reply.warnings === undefined)) return reply;
    const read = { hostIds: [request.hostId], after: '', limit: 1 };
    const { hosts } = await this.#runHere(signal, (context) => readHostPage(context, read));
    return withImportWarning(reply, hosts);
  }

  async #readMetrics(request: wire.GetMetricsRequest, signal?: AbortSignal): Promise<wire.GetMetricsReply> {
    const { when, steps } = request;
    if (when?.$case !== 'range' || steps === undefined) {
      const profile = QueryProfile.of(request, systemClock);
      const raw = await this.#observe(
        'reports',
        request,
        this.#runHere(signal, (context) => rawReports(request, context), profile),
      );
      return profile?.attachTo(raw) ?? raw;
    }
    const reply = await this.#thread.run(
      'stepped',
      { ...request, range: when.value, steps },
      orNever(signal),
    );
    return { ...withBuffers(reply), chunks: reply.chunks.map(asBuffer) };
  }

  aggregateHosts(
    request: wire.AggregateHostsRequest,
    signal?: AbortSignal,
  ): Promise<wire.AggregateHostsReply> {
    return this.#thread.run('aggregate', request, orNever(signal));
  }

  topHosts(request: wire.TopHostsRequest, signal?: AbortSignal): Promise<wire.TopHostsReply> {
    return this.#thread.run('top', request, orNever(signal));
  }

  /** Finds the series that a deletion selects. It deletes nothing. */
  planDeletion(request: wire.DeleteSeriesRequest, signal?: AbortSignal): Promise<DeletionPlan> {
    return this.#thread.run('deletion', request, orNever(signal));
  }

  async getLatest(request: wire.GetLatestRequest, signal?: AbortSignal): Promise<wire.GetLatestReply> {
    const { at } = request;
    if (at === undefined) {
      const running = this.#runHere(signal, (context) => latestReports(request, context));
      return this.#observe('latest', request, running);
    }
    return withBuffers(await this.#thread.run('past', { ...request, at }, orNever(signal)));
  }

  listHosts(request: wire.ListHostsRequest, signal?: AbortSignal): Promise<wire.ListHostsReply> {
    const running = this.#runHere(signal, (context) => listHosts(request, context));
    return this.#observe('hosts', request, running);
  }

  getHost(request: wire.GetHostRequest, signal?: AbortSignal): Promise<wire.Host> {
    return this.#runHere(signal, (context) => getHost(request, context));
  }

  async #observe<T>(kind: string, request: object, running: Promise<T>): Promise<T> {
    const startMs = systemClock.monotonicMs();
    const fault = await running.then(() => undefined, toFault);
    this.options.onFinished?.({ kind, request, durationMs: systemClock.monotonicMs() - startMs, fault });
    return running;
  }

  async #runHere<T>(
    given: AbortSignal | undefined,
    query: (context: QueryContext) => Promise<T>,
    profile?: QueryProfile,
  ): Promise<T> {
    const signal = orNever(given);
    // The work stays 0, so the reads of a light query go before the reads of the query thread.
    const ticket = {
      work: 0,
      checkpoint: (): undefined => {
        signal.throwIfAborted();
      },
    };
    try {
      return await query(
        new QueryContext({ ...this.options, sources: createSources(), signal, ticket, profile }),
      );
    } catch (error) {
      throw signal.aborted ? new Fault('cancelled', 'the caller cancelled the query') : error;
    }
  }
}

function orNever(signal: AbortSignal | undefined): AbortSignal {
  return signal ?? new AbortController().signal;
}

/** Restores the `Buffer` fields of a reply that has crossed a thread. */
function withBuffers<T extends Pick<wire.GetLatestReply, 'schemas' | 'reports'>>(reply: T): T {
  return {
    ...reply,
    schemas: reply.schemas.map((schema) => ({ ...schema, hash: asBuffer(schema.hash) })),
    reports: reply.reports.map((report) => ({ ...report, values: asBuffer(report.values) })),
  };
}
