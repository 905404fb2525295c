/** A real Redis Cluster with the manual's user, and an operator's commands for the slot of the copy. */
import { readFileSync } from 'node:fs';
import { slotOf } from '@ringwatch/redis-keyspace';
import { Redis } from 'ioredis';
import { vi } from 'vitest';
import { startRedisCluster, type ServerGroup } from '../../../../tools/services/index.mjs';
import type { Plug } from '../redis-proxy.suite.ts';

export const CLUSTER_WAIT = { timeout: 60_000, interval: 50 };
export const USER = 'ringwatch-config';
const MANUAL = new URL('../../../../docs/operations/redis.md', import.meta.url);
const SLOT = slotOf('{config}');
const KEYS_MAX = 1_000;

type SlotRange = [first: number, last: number, ...nodes: [host: string, port: number][]];

export class TestCluster {
  readonly url: string;
  /** The administrator's connections to the running nodes. */
  #nodes: readonly Redis[];

  private constructor(private readonly group: ServerGroup) {
    this.url = group.url.replace('://', `://${USER}:PASSWORD@`);
    this.#nodes = group.servers.map(({ url }) => new Redis(url));
  }

  /** The user may also access the keys and channels with a prefix `spec-…`. */
  static async start(replicas: number): Promise<TestCluster> {
    const args = ['--repl-diskless-sync-delay', '0', '--repl-ping-replica-period', '1'];
    const group = await startRedisCluster({ replicas, args });
    if (group.reason !== undefined) throw new Error(group.reason);
    const cluster = new TestCluster(group);
    for (const line of readFileSync(MANUAL, 'utf8').match(/^ACL SETUSER ringwatch-config .*/gm) ?? [])
      await cluster.callAll('acl', ...line.split(' ').slice(1), '~spec-*', '&spec-*');
    const isUp = async () =>
      !(await cluster.callAll('cluster', 'info')).join().includes('cluster_state:fail');
    await vi.waitUntil(isUp, CLUSTER_WAIT);
    return cluster;
  }

  callAll(name: string, ...args: string[]): Promise<unknown[]> {
    return Promise.all(this.#nodes.map((node) => node.call(name, ...args)));
  }

  /** Returns the primary of the slot, once all nodes agree on a running node other than `previous`. */
  findPrimary(previous?: Redis): Promise<Redis> {
    return vi.waitUntil(async () => {
      const maps = (await this.callAll('cluster', 'slots')) as SlotRange[][];
      const ports = maps.map((ranges) => ranges.find(hasSlot)?.[2]?.[1]);
      return this.#nodes.find(
        (node) => node !== previous && ports.every((port) => port === node.options.port),
      );
    }, CLUSTER_WAIT);
  }

  /** Returns the replica of the slot, once it has all writes. */
  async findReplica(): Promise<Redis> {
    const primary = await this.findPrimary();
    return vi.waitUntil(async () => {
      const [, offset] = (await primary.call('role')) as [string, number];
      const roles = (await this.callAll('role')) as [string, string, number, string, number][];
      const index = roles.findIndex(
        ([, , port, state, received]) =>
          port === primary.options.port && state === 'connected' && received >= offset,
      );
      return this.#nodes[index];
    }, CLUSTER_WAIT);
  }

  /** Moves the slot to another shard, and calls `midway` when only `firstKey` has moved. */
  async moveSlot(pause?: { readonly firstKey: string; readonly midway: () => Promise<void> }): Promise<void> {
    const source = await this.findPrimary();
    const roles = (await this.callAll('role')) as [string][];
    const others = this.#nodes.filter((node, at) => node !== source && roles[at]?.[0] === 'master');
    const target = others[0] as Redis;
    const targetId = await target.cluster('MYID');
    const migrate = (keys: readonly string[]) =>
      source.call(
        'migrate',
        '127.0.0.1',
        String(target.options.port),
        '',
        0,
        CLUSTER_WAIT.timeout,
        'keys',
        ...keys,
      );
    await target.cluster('SETSLOT', SLOT, 'IMPORTING', await source.cluster('MYID'));
    await source.cluster('SETSLOT', SLOT, 'MIGRATING', targetId);
    if (pause !== undefined) {
      await migrate([pause.firstKey]);
      await pause.midway();
    }
    await migrate(await source.cluster('GETKEYSINSLOT', SLOT, KEYS_MAX));
    for (const node of [...others, source]) await node.cluster('SETSLOT', SLOT, 'NODE', targetId);
    await this.findPrimary(source);
  }

  /** Promotes the replica without a loss of writes. */
  async failOver(): Promise<void> {
    const primary = await this.findPrimary();
    const replica = await this.findReplica();
    await replica.cluster('FAILOVER', 'TAKEOVER');
    await this.findPrimary(primary);
  }

  async kill(node: Redis): Promise<void> {
    this.#nodes = this.#nodes.filter((other) => other !== node);
    node.disconnect();
    await this.group.servers.find(({ port }) => port === node.options.port)?.kill();
  }

  /** Simulates outages by disabling the user, because a cluster's clients would bypass a proxy. */
  plug(): Plug {
    const push = async (): Promise<void> => {
      await this.callAll('acl', 'setuser', USER, 'on');
    };
    const pull = async (): Promise<void> => {
      await this.callAll('acl', 'setuser', USER, 'off');
      await this.callAll('client', 'kill', 'user', USER);
    };
    return { url: this.url, pull, push, close: push };
  }

  async stop(): Promise<void> {
    for (const node of this.#nodes) node.disconnect();
    await this.group.stop();
  }
}

function hasSlot([first, last]: SlotRange): boolean {
  return first <= SLOT && SLOT <= last;
}
