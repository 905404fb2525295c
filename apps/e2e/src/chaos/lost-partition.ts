/** All replicas of one partition are killed. Responses must name it, and the other partitions must work. */
import { deepStrictEqual, match, ok, rejects, strictEqual } from 'node:assert';
import { join } from 'node:path';
import { setTimeout as delay } from 'node:timers/promises';
import { BrokerQueries, subscribe } from '@ringwatch/broker-client';
import type { Cluster } from '@ringwatch/contracts';
import { partitionOf } from '@ringwatch/hash-ring';
import { ChildApp } from '@ringwatch/testing';
import { BrokerCluster } from '../cluster/broker-cluster.ts';
import { clusterAt, memberAt } from '../cluster/cluster-state.ts';
import { appMain } from '../system.ts';
import { SMALL_LOG } from './clusters.ts';
import type { Scenario } from './scenario.ts';
import type { Trial } from './trial.ts';

/** The control group has five voters, so it keeps its quorum if one killed broker is the sixth. */
const BROKERS = 6;
const PARTITIONS = 16;
const HOSTS = Array.from({ length: 160 }, (_, i) => `host-${i}`);
const WITHIN_MS = 45_000;
const POLL_MS = 250;

const hostsIn = (partition: number): string[] =>
  HOSTS.filter((hostId) => partitionOf(hostId, PARTITIONS) === partition);

interface Outage {
  /** The partition whose replicas are killed. */
  readonly lost: number;
  /** All partitions that have the same replicas as `lost`. */
  readonly allLost: readonly number[];
  /** A partition that keeps its quorum, and has no replica on `survivor`. */
  readonly healthy: number;
  /** Member ids. */
  readonly killed: readonly string[];
  readonly survivor: string;
}

export const lostPartition: Scenario = {
  rounds: 1,
  stores: ['embedded'],
  unguarded: 'its requests present no token',
  async run(trial) {
    const flags = [...SMALL_LOG, '--partitions', String(PARTITIONS)];
    const cluster = await BrokerCluster.start(BROKERS, trial.folder, flags);
    const first = cluster.brokers[0] as ChildApp;
    const state = await eventually(async () => {
      const now = await clusterAt(first);
      const unsettled = now.partitions.filter(
        ({ leader, replicas, wanted }) => !leader || replicas.toSorted().join() !== wanted.toSorted().join(),
      );
      ok(unsettled.length === 0, `partitions have not settled: ${JSON.stringify(unsettled)}`);
      strictEqual(now.voters.length, BROKERS - 1);
      return now;
    });
    const outage = planOutage(state);
    const indexOf = (id: string): number => cluster.brokers.findIndex((at) => memberAt(state, at).id === id);
    const killed = outage.killed.map(indexOf);
    const clients = await Clients.start(trial, cluster.brokers[indexOf(outage.survivor)] as ChildApp);
    await eventually(async () => strictEqual((await clients.send(HOSTS)).status, 200));
    await eventually(() => checkComplete(clients, HOSTS));

    await Promise.all(killed.map(async (index) => cluster.brokers[index]?.kill()));
    await checkWrites(clients, outage);
    trial.say(`partition ${outage.lost} refuses writes, and partition ${outage.healthy} accepts them`);
    const deleted = hostsIn(outage.healthy)[1];
    const remaining = HOSTS.filter((hostId) => hostId !== deleted);
    await checkReads(clients, outage, remaining);
    trial.say(`queries and the subscription name partition ${outage.lost}, and return the other hosts`);

    await Promise.all(killed.map((index) => cluster.restart(index)));
    await eventually(() => checkComplete(clients, remaining));
    await checkDelivered(clients, hostsIn(outage.lost)[0] as string);
    await eventually(async () => deepStrictEqual([...clients.unreachable], []));
    trial.say(`after the restart, responses have all ${remaining.length} hosts and no gap`);
  },
};

function planOutage({ partitions, voters, members }: Cluster): Outage {
  for (const [lost, { replicas: killed }] of partitions.entries()) {
    if (killed.every((id) => voters.includes(id))) continue;
    const allLost = [...partitions.keys()].filter((at) =>
      partitions[at]?.replicas.every((id) => killed.includes(id)),
    );
    for (const [healthy, { replicas }] of partitions.entries()) {
      const survivor = members.find(({ id }) => !killed.includes(id) && !replicas.includes(id))?.id;
      if (survivor !== undefined && replicas.filter((id) => killed.includes(id)).length === 1)
        return { lost, allLost, healthy, killed, survivor };
    }
  }
  throw new Error('no partition can be lost while the control group and another partition keep a quorum');
}

async function checkWrites(clients: Clients, { lost, healthy }: Outage): Promise<void> {
  const [kept, deleted] = hostsIn(healthy) as [string, string];
  const lostHost = hostsIn(lost)[0] as string;
  await checkDelivered(clients, kept);
  const named = new RegExp(`partition ${lost}\\b`);
  const mixed = await clients.send([lostHost, kept]);
  match(mixed.text, named);
  match(mixed.text, /"accepted":1\b/);
  await clients.queries.deleteHost({ hostId: deleted });
  await eventually(async () => ok(clients.deleted.has(deleted), 'the subscription has the deletion'));
  await rejects(clients.queries.deleteHost({ hostId: lostHost }), named);
}

async function checkReads(
  clients: Clients,
  { lost, allLost }: Outage,
  hostIds: readonly string[],
): Promise<void> {
  const named = new RegExp(`partitions? (\\d+, )*${lost}(, \\d+)* ha(s|ve) no reachable replica`);
  const reachable = hostIds.filter((hostId) => !allLost.includes(partitionOf(hostId, PARTITIONS)));
  const { promql, listing, top } = await eventually(() => clients.read());
  for (const { hostIds: found, gaps } of [promql, listing, top]) {
    match(gaps.join('; '), named);
    deepStrictEqual(found.toSorted(), reachable.toSorted());
  }
  await rejects(clients.queries.getHost({ hostId: hostsIn(lost)[0] as string }), named);
  await rejects(async () => {
    for await (const { hostId } of clients.queries.hosts()) ok(reachable.includes(hostId));
  }, named);
  await eventually(async () => ok(clients.unreachable.has(lost), 'the subscription names the partition'));
}

async function checkComplete(clients: Clients, hostIds: readonly string[]): Promise<void> {
  for (const { hostIds: found, gaps } of Object.values(await clients.read())) {
    deepStrictEqual(gaps, []);
    deepStrictEqual(found.toSorted(), hostIds.toSorted());
  }
}

/** Sends a report, and waits until the subscription has delivered it. */
async function checkDelivered(clients: Clients, hostId: string): Promise<void> {
  const timestamp = Date.now() / 1_000;
  await eventually(async () => strictEqual((await clients.send([hostId], timestamp)).status, 200));
  await eventually(async () => strictEqual(clients.delivered.get(hostId), timestamp));
}

/** Repeats a check until it passes. @throws its last error after {@link WITHIN_MS}. */
async function eventually<T>(check: () => Promise<T>): Promise<T> {
  for (const untilMs = performance.now() + WITHIN_MS; ; await delay(POLL_MS)) {
    try {
      return await check();
    } catch (error) {
      if (performance.now() > untilMs) throw error;
    }
  }
}

interface Result {
  readonly hostIds: readonly string[];
  readonly gaps: readonly string[];
}

interface Body {
  readonly data: { readonly result: readonly { readonly metric: { readonly instance: string } }[] };
  readonly warnings?: readonly string[];
  readonly hosts: readonly { readonly hostId: string }[];
  readonly missing: readonly string[];
}

/** A gateway, a query client and a subscription, which all use one broker. */
class Clients {
  readonly queries: BrokerQueries;
  /** The timestamp of each host's last report in the subscription. */
  readonly delivered = new Map<string, number>();
  readonly deleted = new Set<string>();
  readonly unreachable = new Set<number>();
  readonly #broker: ChildApp;
  readonly #gateway: ChildApp;

  private constructor(broker: ChildApp, gateway: ChildApp) {
    this.#broker = broker;
    this.#gateway = gateway;
    this.queries = new BrokerQueries({ brokers: [broker.grpc] });
  }

  static async start(trial: Trial, broker: ChildApp): Promise<Clients> {
    const args = ['--http-port', '0', '--brokers', broker.grpc, '--data-dir', join(trial.folder, 'gateway')];
    const gateway = await ChildApp.start({ main: appMain('visualization-gateway'), args });
    const [clients, ended] = [new Clients(broker, gateway), new AbortController()];
    trial.onEnd(() => (ended.abort(), clients.queries.close()));
    void clients.#subscribe(ended.signal);
    return clients;
  }

  async send(hostIds: readonly string[], timestamp = Date.now() / 1_000) {
    const response = await fetch(`${this.#broker.http}/api/v1/reports`, {
      method: 'POST',
      headers: { 'content-type': 'application/json' },
      body: JSON.stringify(hostIds.map((hostId) => ({ hostId, timestamp, metrics: { load: 1 } }))),
    });
    return { status: response.status, text: await response.text() };
  }

  /** Lists the hosts with PromQL, with the host list and with a typed query. */
  async read(): Promise<Record<'promql' | 'listing' | 'top', Result>> {
    const [{ data, warnings = [] }, listing, top] = await Promise.all([
      this.#get('/prometheus/api/v1/query?query=last_over_time(load[10m])'),
      this.#get('/api/v1/hosts?limit=1000'),
      this.#get(`/api/v1/top?metric=load&k=${HOSTS.length}&start=now-3m&end=now`),
    ]);
    const resultOf = ({ hosts, missing }: Body): Result => ({
      hostIds: hosts.map(({ hostId }) => hostId),
      gaps: missing,
    });
    const promql = { hostIds: data.result.map(({ metric }) => metric.instance), gaps: warnings };
    return { promql, listing: resultOf(listing), top: resultOf(top) };
  }

  async #get(path: string): Promise<Body> {
    const response = await fetch(`${this.#gateway.http}${path}`);
    if (!response.ok) throw new Error(`GET ${path} failed: ${await response.text()}`);
    return (await response.json()) as Body;
  }

  async #subscribe(signal: AbortSignal): Promise<void> {
    for await (const event of subscribe({ brokers: [this.#broker.grpc], signal })) {
      if (event.kind === 'disconnected') continue;
      if (event.kind === 'idle' && event.unreachable !== undefined) this.unreachable.add(event.unreachable);
      else this.unreachable.delete((event.kind === 'idle' ? event.reached : event)?.partition ?? -1);
      if (event.kind === 'forgotten') for (const hostId of event.hostIds) this.deleted.add(hostId);
      if (event.kind === 'applied' || event.kind === 'reset')
        for (const { hostId, timestamp } of event.reports) this.delivered.set(hostId, timestamp);
    }
  }
}
