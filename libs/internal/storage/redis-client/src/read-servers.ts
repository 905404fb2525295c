/**
 * Selects the server for reads that tolerate stale data: a replica, or the server with the lowest latency.
 *
 * 1. A replica is skipped if its link to the primary is down or has been silent for too long.
 * 2. Servers are discovered and probed in the background. A read never waits for a probe.
 */
import type { Clock } from '@ringwatch/kernel';
import { slotOf } from '@ringwatch/redis-keyspace';
import { Cluster, type Redis } from 'ioredis';
import { createRedis } from './guard-connection.ts';
import { COMMAND_OPTIONS, optionsOf, renewPassword } from './open-redis.ts';
import { isReply } from './redis-fault.ts';
import type { RedisAddress } from './redis-url.ts';
import { readReplication } from './replication.ts';

/** The server that handles reads: the primary, a replica if one is usable, or the lowest-latency server. */
export type ReadsFrom = 'primary' | 'replica' | 'nearest';

/** A server that is eligible for reads. */
export interface ReadServer {
  readonly server: Redis;
  /** Upper bound on the server's replication lag, in milliseconds. */
  readonly stalenessMs: number;
}

interface Probe extends ReadServer {
  readonly isPrimary: boolean;
  readonly latencyMs: number;
  readonly atMs: number;
}

const PROBE_EVERY_MS = 1_000;
/** A server whose last successful probe is older than this is skipped. */
const PROBE_AGE_MS_MAX = 5_000;
/** Maximum replication lag. An idle primary pings its replicas every 10 s. */
const STALENESS_MS_MAX = 15_000;
const FIELD = /^(role|master_link_status|master_last_io_seconds_ago):(.*?)\r?$/gm;

export class ReadServers {
  /** Probe results by `host:port`. The primary of a non-cluster Redis has the key ''. */
  readonly #probes = new Map<string, Probe>();
  /** Connections to the replicas of a non-cluster Redis. A cluster client manages its own. */
  readonly #replicas = new Map<string, Redis>();
  #probedAtMs = Number.NEGATIVE_INFINITY;
  #turn = 0;
  #isClosed = false;

  constructor(
    private readonly client: Redis | Cluster,
    private readonly address: RedisAddress,
    private readonly reads: Exclude<ReadsFrom, 'primary'>,
    private readonly clock: Clock,
  ) {}

  /** Returns a function that selects the server for each key of one read. Undefined selects the primary. */
  choose(): (key: string) => ReadServer | undefined {
    const turn = this.#turn++;
    const nowMs = this.clock.monotonicMs();
    if (nowMs - this.#probedAtMs >= PROBE_EVERY_MS) {
      this.#probedAtMs = nowMs;
      // A server whose probe fails has no current result, so it is not selected.
      void this.#probeAll().catch(() => undefined);
    }
    const { client } = this;
    const isFit = ({ atMs, stalenessMs }: Probe): boolean =>
      nowMs - atMs < PROBE_AGE_MS_MAX && stalenessMs < STALENESS_MS_MAX;
    return (key) => {
      const names = client instanceof Cluster ? (client.slots[slotOf(key)] ?? []) : [...this.#probes.keys()];
      const fit = names.flatMap((name) => this.#probes.get(name) ?? []).filter(isFit);
      const nearest = fit.toSorted((a, b) => a.latencyMs - b.latencyMs)[0];
      const chosen = this.reads === 'nearest' ? nearest : fit[turn % fit.length];
      // The staleness of a replica includes the time since its probe.
      return chosen && { server: chosen.server, stalenessMs: ageOf(chosen, nowMs) };
    };
  }

  close(): void {
    this.#isClosed = true;
    for (const replica of this.#replicas.values()) replica.disconnect();
  }

  async #probeAll(): Promise<void> {
    const { client } = this;
    const isNearest = this.reads === 'nearest';
    if (client instanceof Cluster) {
      const servers = client.nodes(isNearest ? 'all' : 'slave');
      const nameOf = ({ options: { host, port } }: Redis): string => `${host}:${port}`;
      await Promise.all(servers.map((server) => this.#probe(nameOf(server), server)));
      return;
    }
    const found = await this.#findReplicas(client);
    const probes = found.map(([name, server]) => this.#probe(name, server));
    if (isNearest) probes.push(this.#probe('', client));
    await Promise.all(probes);
  }

  async #probe(name: string, server: Redis): Promise<void> {
    const beganMs = this.clock.monotonicMs();
    const text = await server.call('info', 'replication').catch(() => '');
    const atMs = this.clock.monotonicMs();
    const fields = new Map(Array.from(String(text).matchAll(FIELD), ([, field, value]) => [field, value]));
    const isReplica = fields.get('role') === 'slave';
    const isLost = !fields.has('role') || (isReplica && fields.get('master_link_status') !== 'up');
    if (isLost) this.#probes.delete(name);
    else {
      // INFO reports whole seconds, so round up.
      const lastSeconds = Number(fields.get('master_last_io_seconds_ago')) + 1;
      const stalenessMs = isReplica ? lastSeconds * 1_000 : 0;
      this.#probes.set(name, { server, isPrimary: !isReplica, stalenessMs, latencyMs: atMs - beganMs, atMs });
    }
  }

  /** Returns the replicas that the primary lists, each with a connection. */
  async #findReplicas(primary: Redis): Promise<readonly (readonly [string, Redis])[]> {
    const replication = await readReplication((name, ...args) =>
      primary.call(name, ...args).catch(ignoreErrorReply),
    );
    const listed = this.#isClosed ? [] : (replication?.replicas ?? []);
    const names = new Set(listed.map(({ host, port }) => `${host}:${port}`));
    for (const [name, replica] of this.#replicas) {
      if (names.has(name)) continue;
      replica.disconnect();
      this.#replicas.delete(name);
      this.#probes.delete(name);
    }
    return listed.map(({ host, port }) => {
      const name = `${host}:${port}`;
      const replica = this.#replicas.getOrInsertComputed(name, () => this.#connect({ host, port }));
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

function ignoreErrorReply(error: unknown): undefined {
  if (!isReply(error)) throw error;
}

function ageOf({ isPrimary, stalenessMs, atMs }: Probe, nowMs: number): number {
  return isPrimary ? 0 : stalenessMs + nowMs - atMs;
}
