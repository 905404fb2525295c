/** The fenced rewrites of one step of a series deletion, in one tier of Redis. */
import { Fault } from '@ringwatch/kernel';
import { encodeColumns, encodeJsonReport, type Report, type Schema } from '@ringwatch/metrics';
import type { Mask } from '@ringwatch/partition';
import { isWrongType, redisFault, scriptCommand, type KeyedCommand } from '@ringwatch/redis-client';
import { HOST_FIELDS, type LogPosition } from '@ringwatch/redis-keyspace';
import {
  FENCE_SERIES,
  fenceSeriesCall,
  REPLACE_VALUE,
  replaceValueCall,
  type HostStep,
  type Replacement,
} from '@ringwatch/redis-keyspace/internal';
import { retentionMsOf, type WriteOptions } from '../metrics-store.ts';
import { urgentPauses } from '../page-pauses.ts';
import type { HistoryLink } from '../redis/redis-link.ts';
import type { ReportCodec } from '../redis/report-codec.ts';

/** A replacement, and the schemas that its value needs. */
export interface Rewrite extends Replacement {
  readonly schemas: readonly Schema[];
}

/** Reads some values, and returns the rewrites of those that have deleted data. */
export type PlanRewrites<T> = (items: readonly T[]) => Promise<readonly (Rewrite | undefined)[]>;

/** Compare-and-swap attempts of a value. */
const TRIES = 8;
/** The values that one round reads. */
const ROUND_ITEMS = 64;
/** The position of a caller without a log, whose steps are neither fenced nor remembered. */
const NO_LOG: LogPosition = { log: 'none', index: 1 };

export class RedisRewriter {
  readonly step: LogPosition;
  readonly pause: () => Promise<void> | undefined;

  constructor(
    readonly link: HistoryLink,
    private readonly tier: HostStep['tier'],
    private readonly codec: ReportCodec,
    readonly options: WriteOptions,
  ) {
    this.step = options.logged ?? NO_LOG;
    this.pause = urgentPauses(link.clock)();
  }

  /** Runs `rewrite` for those of the hosts whose step is not complete, between their fences. */
  async fenced(
    hostIds: readonly string[],
    rewrite: (hostIds: readonly string[]) => Promise<void>,
  ): Promise<void> {
    if (this.options.logged === undefined) return rewrite(hostIds);
    const replies = await this.#fence(hostIds, 'begin');
    const open = hostIds.filter((_, i) => replies[i] === 1);
    if (open.length === 0) return;
    await rewrite(open);
    // As for a watermark: another server may have lost the rewrites, and must not record them as complete.
    await this.link.identity(true);
    await this.#fence(open, 'end');
  }

  /** Reads from the primary. A missing key, and a key of the wrong type, give null. */
  async read(commands: readonly Omit<KeyedCommand, 'isBinary'>[]): Promise<unknown[]> {
    const replies = await this.link.client.send(commands.map((command) => ({ ...command, isBinary: true })));
    return replies.map(([error, value]) => {
      if (error !== null && !isWrongType(error)) throw redisFault(error);
      return error === null ? value : null;
    });
  }

  /** @param lifetimeMs the retention of the values. */
  async rewrite<T>(
    hostId: string,
    items: readonly T[],
    plan: PlanRewrites<T>,
    lifetimeMs = retentionMsOf(this.options, hostId),
  ): Promise<void> {
    for (let from = 0; from < items.length; from += ROUND_ITEMS) {
      let open = items.slice(from, from + ROUND_ITEMS);
      for (let tries = 0; open.length > 0; tries++) {
        if (tries === TRIES)
          throw new Fault(
            'unavailable',
            `deleting series conflicted with other writers ${TRIES} times; retry`,
          );
        const rewrites = await plan(open);
        const changing = open.filter((_, i) => rewrites[i] !== undefined);
        const replies = await this.#replace(
          hostId,
          rewrites.filter((one) => one !== undefined),
          lifetimeMs,
        );
        open = changing.filter((_, i) => replies[i] !== 1);
      }
    }
  }

  /** Masks the copy of the newest report in the host's metadata. */
  rewriteLatest(hostId: string, mask: Mask): Promise<void> {
    const key = this.link.keys.host(hostId);
    const { latest: field, latestCodec, schema } = HOST_FIELDS;
    return this.rewrite(hostId, [key], async () => {
      const [fields] = await this.read([{ key, name: 'hmget', args: [key, field, latestCodec] }]);
      const rewrite = await this.planReport(hostId, { key, field }, fields, (report) =>
        mask.reportValues(report),
      );
      return [rewrite && { ...rewrite, companion: [schema, (rewrite.schemas[0] as Schema).hash] }];
    });
  }

  /** Plans the rewrite of a report in its own codec. @param fields Redis' reply: data and codec. */
  async planReport(
    hostId: string,
    location: Pick<Replacement, 'key' | 'field' | 'indexKey'>,
    fields: unknown,
    maskReport: (report: Report) => Report | undefined,
  ): Promise<Rewrite | undefined> {
    const [expected, codec] = (fields ?? []) as (Buffer | null)[];
    if (!expected) return undefined;
    const report = await this.codec.read(hostId, location.key, String(codec), expected);
    if (report instanceof Fault) return undefined;
    const masked = maskReport(report);
    if (masked === report) return undefined;
    if (masked === undefined) return { ...location, expected, value: undefined, schemas: [] };
    const value = String(codec) === 'json' ? encodeJsonReport(masked) : encodeColumns(masked);
    return { ...location, expected, value, schemas: [masked.schema] };
  }

  async #replace(hostId: string, rewrites: readonly Rewrite[], lifetimeMs: number): Promise<unknown[]> {
    const { keys, schemas } = this.link;
    if (rewrites.length === 0) return [];
    const needed = schemas.writesFor(new Set(rewrites.flatMap((rewrite) => rewrite.schemas)), lifetimeMs);
    const host = { hostId, tier: this.tier, step: this.step };
    const commands = rewrites.map((one) => scriptCommand(REPLACE_VALUE, replaceValueCall(keys, host, one)));
    // In a cluster, a schema is on another server, and must not be missing when a value names it.
    await this.#send(needed.commands);
    needed.written();
    return this.#send(commands);
  }

  #fence(hostIds: readonly string[], phase: 'begin' | 'end'): Promise<unknown[]> {
    const { tier, step } = this;
    const calls = hostIds.map((hostId) => fenceSeriesCall(this.link.keys, { hostId, tier, step }, phase));
    return this.#send(calls.map((call) => scriptCommand(FENCE_SERIES, call)));
  }

  async #send(commands: readonly KeyedCommand[]): Promise<unknown[]> {
    if (commands.length === 0) return [];
    this.link.state.check(this.options.to);
    return (await this.link.client.send(commands)).map(([error, reply]) => {
      if (error !== null) throw redisFault(error);
      return reply;
    });
  }
}
