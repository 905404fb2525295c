/** Summaries in Redis: `monitor:summary:…` and `monitor:aggregation:1h:…`, see libs/redis-keyspace. */
import type { Schema } from '@ringwatch/metrics';
import { redisFault, scriptCommand, type KeyedCommand } from '@ringwatch/redis-client';
import {
  DEFAULT_RETENTION,
  formatSeconds,
  lifetimeMsOf,
  WRITE_ROLLUP,
  WRITE_SUMMARY,
  writeRollupCall,
  writeSummaryCall,
} from '@ringwatch/redis-keyspace';
import type { HistoryLink } from './redis-link.ts';
import type { SummaryRead, SummaryWrite, SummaryKey, SummaryValues } from '../summaries/summary-values.ts';

export class RedisSummaries implements SummaryValues {
  constructor(private readonly link: HistoryLink) {}

  async read(asked: readonly SummaryRead[]): Promise<(Uint8Array | undefined)[]> {
    if (asked.length === 0) return [];
    const replies = await this.link.client.send(asked.map((one) => this.#readOf(one)));
    return replies.map(([error, value]) => {
      if (error !== null) this.link.passOver(error);
      return Buffer.isBuffer(value) && value.length > 0 ? value : undefined;
    });
  }

  async write(values: readonly SummaryWrite[]): Promise<boolean[]> {
    if (values.length === 0) return [];
    const replies = await this.link.client.send(values.map((value) => this.#writeOf(value)));
    return replies.map(([error, reply]) => {
      if (error !== null) this.link.passOver(error);
      // A retry cannot replace another program's value, so report the write as done.
      return error !== null || reply === 1;
    });
  }

  async remove(places: readonly SummaryKey[]): Promise<void> {
    if (places.length === 0) return;
    const commands = places.map((place): KeyedCommand => {
      const key = this.#keyOf(place);
      return 'hostId' in place
        ? { key, name: 'hdel', args: [key, formatSeconds(place.day)] }
        : { key, name: 'unlink', args: [key] };
    });
    for (const [error] of await this.link.client.send(commands))
      if (error !== null) this.link.passOver(error);
  }

  schema(hash: string): Promise<Schema> {
    return this.link.schemas.get(hash);
  }

  async keepSchemas(schemas: Iterable<Schema>, lifetimeMs: number): Promise<void> {
    const { commands, written } = this.link.schemas.writesFor(schemas, lifetimeMs);
    if (commands.length === 0) return;
    for (const [error] of await this.link.client.send(commands)) if (error !== null) throw redisFault(error);
    written();
  }

  #keyOf(place: SummaryKey): string {
    const { keys } = this.link;
    return 'hostId' in place
      ? keys.rollup(place.hostId)
      : keys.summary(place.partition, place.window, place.part);
  }

  #readOf({ place, span }: SummaryRead): KeyedCommand {
    const key = this.#keyOf(place);
    if ('hostId' in place)
      return { key, name: 'hget', args: [key, formatSeconds(place.day)], isBinary: true };
    if (span === undefined) return { key, name: 'get', args: [key], isBinary: true };
    return { key, name: 'getrange', args: [key, span.at, span.at + span.bytes - 1], isBinary: true };
  }

  #writeOf({ place, ...value }: SummaryWrite): KeyedCommand {
    if (!('hostId' in place))
      return scriptCommand(WRITE_SUMMARY, writeSummaryCall(this.#keyOf(place), value));
    const { hostId, day } = place;
    const firstDay =
      (this.link.clock.nowMs() - (lifetimeMsOf('rollup', DEFAULT_RETENTION) as number)) / 1_000;
    const call = writeRollupCall(this.link.keys, hostId, day, Math.floor(firstDay), value);
    return scriptCommand(WRITE_ROLLUP, call);
  }
}
