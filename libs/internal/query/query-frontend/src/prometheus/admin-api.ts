/** The administrative routes of the Prometheus API, which delete series. */
import { randomUUID } from 'node:crypto';
import type { HostScope } from '@ringwatch/access';
import type { AlertClient } from '@ringwatch/broker-client/internal';
import type { CleanTombstonesReply, DeleteSeriesReply } from '@ringwatch/contracts';
import { Fault, sleep, toFault, type Clock } from '@ringwatch/kernel';
import { z } from 'zod';
import { brokerFault } from '../broker-fault.ts';
import type { QueryCache } from '../cache/query-cache.ts';
import { invalidParameter, type Parameters } from '../parameters.ts';

export interface DeletionRequest {
  readonly parameters: Parameters;
  /** The hosts that the caller may read. Only their series are deleted. */
  readonly scope: HostScope;
  /** The caller's name, for the audit log. */
  readonly by: string;
  readonly signal: AbortSignal;
}

export interface AdminApiOptions {
  readonly brokers: Pick<AlertClient, 'deleteSeries' | 'cleanTombstones'>;
  readonly deadlineMs: number;
  readonly cache: QueryCache;
  readonly clock: Clock;
}

const time = z.string().nullable();

export const deletionPreview = z
  .object({
    status: z.literal('success'),
    data: z.object({
      series: z.int().describe('The stored series that may have samples in the range'),
      hosts: z.int().describe('The hosts of these series'),
      wholeReportHosts: z.int().describe('The hosts whose reports are deleted whole, with their `up`'),
      derivedSeries: z
        .int()
        .describe('Matching aliases and `up` of agents, which are computed and not deleted'),
      start: time.describe('The start of the range, in RFC 3339. Null: unbounded'),
      end: time.describe('The end of the range, inclusive'),
      rollupStart: time.describe('The start of the range for an hour that exists only as a rollup'),
      rollupEnd: time.describe('The end of that range, inclusive'),
      exampleSeries: z.array(z.string()).readonly().describe('Up to 20 of the series'),
      exampleHosts: z.array(z.string()).readonly().describe('Up to 20 of the hosts'),
    }),
  })
  .meta({ id: 'DeletionPreview' });

const PARAMETERS = ['match[]', 'start', 'end'];
const HOUR_MS = 3_600_000;
const CLEAN_POLL_MS = 500;

export class AdminApi {
  constructor(private readonly options: AdminApiOptions) {}

  /** @throws {Fault} if the request is invalid or fails. A failed request may have deleted some series. */
  async deleteSeries(request: DeletionRequest): Promise<void> {
    await this.#run(request, false).finally(() => this.options.cache.results?.clear());
  }

  async previewDeletion(request: DeletionRequest): Promise<z.output<typeof deletionPreview>> {
    const summary = await this.#run(request, true);
    const { startMs, endMs } = readRange(request.parameters);
    const hourOf = (timeMs: number): number => Math.floor(timeMs / HOUR_MS) * HOUR_MS;
    const data = {
      ...summary,
      start: formatBound(startMs),
      end: formatBound(endMs),
      rollupStart: formatBound(startMs && hourOf(startMs)),
      rollupEnd: formatBound(endMs === undefined ? undefined : hourOf(endMs) + HOUR_MS - 1),
    };
    return { status: 'success', data };
  }

  /** Resolves when no store has deleted series. @throws {Fault} `unavailable` after the deadline. */
  async cleanTombstones(signal: AbortSignal): Promise<void> {
    const { brokers, clock, deadlineMs } = this.options;
    const untilMs = clock.monotonicMs() + deadlineMs;
    for (;;) {
      const pending = await brokers.cleanTombstones(signal).catch(throwPublicFault);
      if (pending.partitions + pending.blocks === 0) return;
      if (clock.monotonicMs() >= untilMs) throw stillCleaning(pending, deadlineMs);
      await sleep(clock, CLEAN_POLL_MS, signal);
    }
  }

  #run({ parameters, scope, by, signal }: DeletionRequest, isPreview: boolean): Promise<DeleteSeriesReply> {
    const { brokers, deadlineMs } = this.options;
    // A misspelt bound would widen the deletion.
    const [unknown] = parameters.entries.find(([name]) => !PARAMETERS.includes(name)) ?? [];
    if (unknown !== undefined)
      throw invalidParameter(unknown.slice(0, 64), 'a deletion accepts only match[], start and end');
    const request = {
      ...readRange(parameters),
      id: randomUUID(),
      selectors: parameters.all('match[]'),
      onlyHosts: scope.isAll ? undefined : { patterns: [...scope.patterns] },
      by,
      isPreview,
    };
    return brokers.deleteSeries(request, { deadlineMs, signal }).catch(throwPublicFault);
  }
}

function readRange(parameters: Parameters): { startMs: number | undefined; endMs: number | undefined } {
  const startMs = parameters.boundMs('start');
  const endMs = parameters.boundMs('end');
  if (startMs !== undefined && endMs !== undefined && endMs < startMs)
    throw invalidParameter('end', 'end timestamp must not be before start time');
  return { startMs, endMs };
}

function formatBound(timeMs: number | undefined): string | null {
  return timeMs === undefined ? null : new Date(timeMs).toJSON();
}

function throwPublicFault(error: unknown): never {
  const fault = toFault(error);
  if (fault.code === 'invalid_argument' && fault.reason.startsWith('promql_'))
    throw invalidParameter('match[]', fault.detail);
  throw brokerFault(fault);
}

function stillCleaning({ partitions, blocks }: CleanTombstonesReply, deadlineMs: number): Fault {
  const detail =
    `after ${deadlineMs} ms, ${partitions} partitions and ${blocks} blocks still hold deleted series; ` +
    'the removal continues, so repeat the request';
  return new Fault('unavailable', detail, { reason: 'deletion_pending', retryAfterMs: 1_000 });
}
