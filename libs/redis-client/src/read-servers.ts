/**
 * From which servers of a Redis reads may be answered that need not be of this moment: its replicas, or
 * whichever is nearest.
 *
 * 1. A replica that has lost its primary, or has not heard of it for long, is not asked.
 * 2. Who they are and how they are is looked at in the background: a read never waits for that.
 */
import type { Clock } from '@ringwatch/kernel';
import { slotOf } from '@ringwatch/redis-keyspace';
import { Cluster, type Redis } from 'ioredis';
import { createRedis } from './guard-connection.ts';
import { COMMAND_OPTIONS, optionsOf, renewPassword } from './open-redis.ts';
import type { RedisAddress } from './redis-url.ts';

/** Who answers reads: the primary, a replica while there is one, or the server with the shortest way. */
export type ReadsFrom = 'primary' | 'replica' | 'nearest';

/** A server that may answer. */
export interface ReadServer {
  readonly server: Redis;
  /** It had everything so long ago, milliseconds. */
  readonly stalenessMs: number;
}

interface Seen extends ReadServer {
  readonly isPrimary: boolean;
  readonly tookMs: number;
  readonly atMs: number;
}

const LOOK_EVERY_MS = 1_000;
/** What is not heard of for longer is not asked. */
const SEEN_MS_MAX = 5_000;
/** An idle primary says something every 10 s. */
const STALENESS_MS_MAX = 15_000;
const FIELD = /^(role|master_link_status|master_last_io_seconds_ago):(.*?)\r?$/gm;

export class ReadServers {
  /** By host and port; the primary of a single Redis as ''. */
  readonly #seen = new Map<string, Seen>();
  /** Connections to the replicas of a single Redis; a cluster has its own. */
  readonly #replicas = new Map<string, Redis>();
  #lookedAtMs = Number.NEGATIVE_INFINITY;
  #turn = 0;
  #isClosed = false;

  constructor(
    private readonly client: Redis | Cluster,
    private readonly address: RedisAddress,
    private readonly reads: Exclude<ReadsFrom, 'primary'>,
    private readonly clock: Clock,
  ) {}

  /** For one read: whom to ask for a key; undefined: the primary. */
  choose(): (key: string) => ReadServer | undefined {
    const turn = this.#turn++;
    const nowMs = this.clock.monotonicMs();
    if (nowMs - this.#lookedAtMs >= LOOK_EVERY_MS) {
      this.#lookedAtMs = nowMs;
      // What fails is not seen, and not asked.
      void this.#look().catch(() => undefined);
    }
    const { client } = this;
    const isFit = ({ atMs, stalenessMs }: Seen): boolean =>
      nowMs - atMs < SEEN_MS_MAX && stalenessMs < STALENESS_MS_MAX;
    return (key) => {
      const names = client instanceof Cluster ? (client.slots[slotOf(key)] ?? []) : [...this.#seen.keys()];
      const fit = names.flatMap((name) => this.#seen.get(name) ?? []).filter(isFit);
      const nearest = fit.toSorted((a, b) => a.tookMs - b.tookMs)[0];
      const chosen = this.reads === 'nearest' ? nearest : fit[turn % fit.length];
      // What is behind the primary is behind by what came since it was looked at, too.
      return chosen && { server: chosen.server, stalenessMs: ageOf(chosen, nowMs) };
    };
  }

  close(): void {
    this.#isClosed = true;
    for (const replica of this.#replicas.values()) replica.disconnect();
  }

  async #look(): Promise<void> {
    const { client } = this;
    const isNearest = this.reads === 'nearest';
    if (client instanceof Cluster) {
      const servers = client.nodes(isNearest ? 'all' : 'slave');
      const nameOf = ({ options: { host, port } }: Redis): string => `${host}:${port}`;
      await Promise.all(servers.map((server) => this.#ask(nameOf(server), server)));
      return;
    }
    const found = await this.#findReplicas(client);
    const asked = found.map(([name, server]) => this.#ask(name, server));
    if (isNearest) asked.push(this.#ask('', client));
    await Promise.all(asked);
  }

  async #ask(name: string, server: Redis): Promise<void> {
    const beganMs = this.clock.monotonicMs();
    const text = await server.call('info', 'replication').catch(() => '');
    const atMs = this.clock.monotonicMs();
    const fields = new Map(Array.from(String(text).matchAll(FIELD), ([, field, value]) => [field, value]));
    const isReplica = fields.get('role') === 'slave';
    const isLost = !fields.has('role') || (isReplica && fields.get('master_link_status') !== 'up');
    if (isLost) this.#seen.delete(name);
    else {
      // It tells whole seconds.
      const lastSeconds = Number(fields.get('master_last_io_seconds_ago')) + 1;
      const stalenessMs = isReplica ? lastSeconds * 1_000 : 0;
      this.#seen.set(name, { server, isPrimary: !isReplica, stalenessMs, tookMs: atMs - beganMs, atMs });
    }
  }

  /** Those that the primary knows, with a connection each. */
  async #findReplicas(primary: Redis): Promise<readonly (readonly [string, Redis])[]> {
    const role = (await primary.call('role')) as readonly [string, unknown, unknown];
    const listed =
      role[0] === 'master' && !this.#isClosed ? (role[2] as readonly (readonly [string, string])[]) : [];
    const names = new Set(listed.map(([host, port]) => `${host}:${port}`));
    for (const [name, replica] of this.#replicas) {
      if (names.has(name)) continue;
      replica.disconnect();
      this.#replicas.delete(name);
      this.#seen.delete(name);
    }
    return listed.map(([host, port]) => {
      const name = `${host}:${port}`;
      const replica = this.#replicas.get(name) ?? this.#connect({ host, port: Number(port) });
      this.#replicas.set(name, replica);
      return [name, replica] as const;
    });
  }

  #connect(node: { readonly host: string; readonly port: number }): Redis {
    const address: RedisAddress = { ...this.address, mode: 'standalone', nodes: [node] };
    const replica = createRedis({ ...optionsOf(address), ...COMMAND_OPTIONS });
    renewPassword(replica, address);
    return replica;
  }
}

function ageOf({ isPrimary, stalenessMs, atMs }: Seen, nowMs: number): number {
  return isPrimary ? 0 : stalenessMs + nowMs - atMs;
}
