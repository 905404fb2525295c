/**
 * The operations on a Redis that only a move of history needs.
 *
 * A receipt is written to every primary after the copy. Replication and persistence keep the order of
 * writes, so a server that has the receipt also has the copy, even after a failover or a restart.
 */
import { assert, Fault, sleep } from '@ringwatch/kernel';
import type { Hours } from '@ringwatch/metrics';
import {
  readServerInfo,
  redisFault,
  scriptCommand,
  type KeyedCommand,
  type PrimaryFacts,
} from '@ringwatch/redis-client';
import type { LogPosition } from '@ringwatch/redis-keyspace';
import { COPY_ROLLUP, copyRollupCall } from '@ringwatch/redis-keyspace/internal';
import { DAY_MS, ROLLUP_RETENTION_MS } from '@ringwatch/samples';
import { mergeRollups } from '../summaries/copy-rollups.ts';
import type { SummaryWrite } from '../summaries/summary-values.ts';
import type { RedisLink } from './redis-link.ts';
import { RedisSummaries } from './redis-summaries.ts';

/** A receipt outlives the history that it covers. */
const RECEIPT_MS = ROLLUP_RETENTION_MS + DAY_MS;
/** Redis syncs its append-only file within this time, and replicas acknowledge once a second. */
const SYNC_MS = 2_000;
const REPLICATION_CHECKS_MAX = 10;

/** The receipt lies in the watermark key that follows those of the cluster's partitions. */
export interface ReceiptOwner {
  readonly clusterId: string;
  readonly count: number;
}

export class MoveDestination {
  readonly #link: RedisLink;

  constructor(link: RedisLink) {
    this.#link = link;
  }

  async readPrimaries(): Promise<PrimaryFacts[]> {
    await this.#link.identity();
    return Promise.all(this.#link.client.primaries.map(readFacts));
  }

  /** @throws {Fault} if data of the host was deleted after `logged`. */
  mergeRollups(hostId: string, day: number, hours: Hours, logged: LogPosition): Promise<void> {
    const link = this.#link;
    return mergeRollups(new FencedRollups(link, logged), { hostId, day }, hours, link.clock.nowMs());
  }

  /** Resolves when the replicas have the receipt too. */
  async writeReceipt(owner: ReceiptOwner, receipt: string): Promise<void> {
    await this.#send(owner, (key) => ({ key, name: 'hset', args: [key, fieldOf(owner), receipt] }));
    await this.#send(owner, (key) => ({ key, name: 'pexpire', args: [key, RECEIPT_MS] }));
    await this.awaitReplicas();
  }

  /** Resolves when the replicas have all earlier writes, and the append-only files had time to sync. */
  async awaitReplicas(): Promise<void> {
    await Promise.all(this.#link.client.primaries.map((primary) => this.#awaitReplicasOf(primary)));
  }

  /** Returns undefined unless all primaries have the same receipt. */
  async readReceipt(owner: ReceiptOwner): Promise<string | undefined> {
    const [first, ...others] = await this.#send(owner, (key) => ({
      key,
      name: 'hget',
      args: [key, fieldOf(owner)],
    }));
    return typeof first === 'string' && others.every((other) => other === first) ? first : undefined;
  }

  async #send({ count }: ReceiptOwner, toCommand: (key: string) => KeyedCommand): Promise<unknown[]> {
    const { client, keys } = this.#link;
    const replies = await client.send(keys.beacons.map((beacon) => toCommand(keys.watermark(count, beacon))));
    return replies.map(([error, value]) => {
      if (error !== null) throw redisFault(error);
      return value;
    });
  }

  async #awaitReplicasOf(primary: Primary): Promise<void> {
    const { offset = 0 } = await readFacts(primary);
    for (let checks = 0; checks < REPLICATION_CHECKS_MAX; checks++) {
      await sleep(this.#link.clock, SYNC_MS);
      const { replicatedOffset = Infinity } = await readFacts(primary);
      if (replicatedOffset >= offset) return;
    }
    throw new Fault('unavailable', 'a replica of Redis has not received the copied history yet');
  }
}

type Primary = RedisLink['client']['primaries'][number];

class FencedRollups extends RedisSummaries {
  constructor(
    private readonly redis: RedisLink,
    private readonly logged: LogPosition,
  ) {
    super(redis);
  }

  override write(values: readonly SummaryWrite[]): Promise<boolean[]> {
    const { client, keys } = this.redis;
    const writes = values.map(async ({ place, ...value }) => {
      assert('hostId' in place, 'only rollups are copied');
      const reply = await client.call(
        scriptCommand(COPY_ROLLUP, copyRollupCall(keys, place, value, this.logged)),
      );
      return reply === 1;
    });
    return Promise.all(writes);
  }
}

function fieldOf({ clusterId }: ReceiptOwner): string {
  return `${clusterId}/moved`;
}

async function readFacts(primary: Primary): Promise<PrimaryFacts> {
  const info = await readServerInfo(primary).catch((error: unknown) => Promise.reject(redisFault(error)));
  const { id: _id, version: _version, isClusterNode: _mode, fullness: _fullness, ...facts } = info;
  return facts;
}
