/** Host data in Redis: the metadata of each host, and the index of all hosts. */
import type { Labels, Report } from '@ringwatch/metrics';
import { isWrongType } from '@ringwatch/redis-client';
import { DEFAULT_RETENTION, HOST_FIELDS, lifetimeMsOf } from '@ringwatch/redis-keyspace';
import type { StoredHost } from '../metrics-store.ts';
import type { HistoryLink } from './redis-link.ts';
import type { ReportCodec } from './report-codec.ts';

/** A gap this long between two commands suggests that the process was paused, in milliseconds. */
const FROZEN_MS_MIN = 500;
const HOSTS_TTL_MS = lifetimeMsOf('hosts', DEFAULT_RETENTION) as number;

export class RedisHosts {
  constructor(
    private readonly link: HistoryLink,
    private readonly codec: ReportCodec,
  ) {}

  async get(hostId: string): Promise<StoredHost | undefined> {
    const key = this.link.keys.host(hostId);
    const { firstSeen, lastSeen, labels, latest, latestCodec } = HOST_FIELDS;
    const fields = [firstSeen, lastSeen, labels, latestCodec, latest];
    const reply = await this.link.client.call({
      key,
      name: 'hmget',
      args: [key, ...fields],
      isBinary: true,
    });
    const [first, last, labelled, codec, data] = reply as (Buffer | null)[];
    if (!data) return undefined;
    return {
      hostId,
      firstSeen: Number(first),
      lastSeen: Number(last),
      labels: labelled ? (JSON.parse(String(labelled)) as Labels) : undefined,
      latest: await this.codec.decode(hostId, String(codec), data),
    };
  }

  /** Returns a page of host IDs, most recently seen first. */
  async ids(offset: number, limit: number): Promise<string[]> {
    const key = this.link.keys.hosts();
    const args = [key, offset, offset + limit - 1];
    return (await this.link.client.call({ key, name: 'zrevrange', args })) as string[];
  }

  /** Adds hosts to the index, given each one's newest report and the monotonic time of the write. */
  async add(newest: readonly Report[], writtenMs: number): Promise<void> {
    if (newest.length === 0) return;
    const { client, keys, clock } = this.link;
    const key = keys.hosts();
    const scores = newest.flatMap(({ timestamp, hostId }) => [timestamp, hostId]);
    const commands = [
      { key, name: 'zadd', args: [key, 'GT', ...scores] },
      { key, name: 'pexpire', args: [key, HOSTS_TTL_MS] },
    ];
    for (const [error] of await client.send(commands)) if (error !== null) this.link.passOver(error);
    // If this process was paused, it may just have indexed hosts that were deleted during the pause.
    if (clock.monotonicMs() - writtenMs < FROZEN_MS_MIN) return;
    await this.#unlistDeleted(newest.map(({ hostId }) => hostId));
  }

  async unlist(hostIds: readonly string[]): Promise<void> {
    const key = this.link.keys.hosts();
    if (hostIds.length > 0)
      await this.link.client.call({ key, name: 'zrem', args: [key, ...hostIds] }).catch(ignoreWrongType);
  }

  async #unlistDeleted(hostIds: readonly string[]): Promise<void> {
    const seen = await this.link.client.send(
      hostIds.map((hostId) => {
        const key = this.link.keys.host(hostId);
        return { key, name: 'hget', args: [key, HOST_FIELDS.lastSeen] };
      }),
    );
    await this.unlist(hostIds.filter((_, i) => seen[i]?.[0] === null && seen[i][1] === null));
  }
}

/** Treats a key of the wrong type as empty, because it holds none of our data. */
export function ignoreWrongType(error: unknown): string[] {
  if (isWrongType(error)) return [];
  throw error;
}
