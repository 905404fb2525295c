/** Real replicas of one partition, on a real store and buckets in folders. Their log is in memory. */
import { randomUUID } from 'node:crypto';
import { mkdir, mkdtemp, readdir, rm } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { setTimeout as delay } from 'node:timers/promises';
import { openBucket, type Bucket, type Tombstone } from '@ringwatch/history-blocks';
import { Fault, Semaphore, silentLogger } from '@ringwatch/kernel';
import { systemClock, systemRandom } from '@ringwatch/kernel/system';
import { Block, encodeBlock, type Report } from '@ringwatch/metrics';
import { EmbeddedStore, StorageClusters } from '@ringwatch/metrics-store';
import {
  controlEntry,
  PartitionState,
  readEntry,
  SnapshotReader,
  writeSnapshot,
  type DeletedSeries,
} from '@ringwatch/partition';
import { EntryCache, PartitionReplica, type PackedTarget, type Target } from '@ringwatch/replica';
import { SampleBatch, type HostSeries } from '@ringwatch/samples';
import { expect, vi } from 'vitest';
import { HistoryModel, ORIGIN, RETENTION } from '../history-model.suite.ts';
import { SealedStore } from '../sealed-store.ts';
import { HostBlocks } from '../target/host-blocks.ts';
import { openSharedHistory, type OpenedHistory } from './open-shared-history.ts';
import { OwnerChallenges } from './owner-challenges.ts';
import { redisTargetParts } from './redis-target.ts';
import { createOpenGuards } from '../open-guards.suite.ts';
import { buildTarget } from '../target/build-target.ts';

const QUOTAS = { newHostsPerHourMax: 1_000, newSchemasPerHostHourMax: 1_000 };
const REAL_CLOCK = { ...systemClock };

export interface Node extends OpenedHistory {
  readonly replica: PartitionReplica;
  readonly sealed: SealedStore | undefined;
  readonly store: EmbeddedStore | StorageClusters;
}

export class ReplicaGroup extends HistoryModel {
  nodes: Node[] = [];
  leader!: Node;
  /** The node whose background work runs. */
  running: Node | undefined;
  /** The node whose replica lacks a part of its log. */
  starting: Node | undefined;
  folder = '';
  log: Buffer[] = [];
  /** The host `c` has no bucket. */
  routes: Record<string, string> = { a: 'first', b: 'first' };
  readonly documents: Record<string, { path: string }> = {
    first: { path: 'first' },
    second: { path: 'second' },
  };
  readonly corruptions = new Set<string>();
  retentions = { rawRetentionMsOf: () => 1, historyRetentionMsOf: (_hostId: string) => RETENTION * 1_000 };
  storeBytesMax = 1e9;
  storeClock = systemClock;
  /** The part of `now` that is a jump of the wall clock, and no running time. */
  clockErrorSeconds = 0;
  /** While it is pending, no store is written. */
  flushGate: Promise<void> | undefined;
  #clusterId = '';

  /** @param redisUrl undefined for embedded stores. */
  constructor(
    seed: number,
    readonly redisUrl: string | undefined,
  ) {
    super(seed);
  }

  disturbBucket = (bucket: Bucket) => bucket;
  proposeChange = async (entry: Buffer) => this.append(entry);

  /** Starts a cluster with new stores. Only the buckets remain of the previous cluster. */
  async start(clusterId: string = randomUUID(), log: Buffer[] = []) {
    await this.#stopNodes();
    // Redis' stores take no other clock.
    Object.assign(systemClock, {
      nowMs: () => this.now * 1_000,
      monotonicMs: () => REAL_CLOCK.monotonicMs() + (this.now - this.clockErrorSeconds - ORIGIN) * 1_000,
    });
    this.folder ||= await mkdtemp(join(tmpdir(), 'ringwatch-buckets-'));
    this.#clusterId = clusterId;
    this.log = log;
    const prefix = randomUUID();
    this.nodes = [await this.#openNode(prefix), await this.#openNode(prefix)];
    this.leader = this.nodes[0] as Node;
    await this.elect(this.leader);
  }

  async close() {
    await this.#stopNodes();
    Object.assign(systemClock, REAL_CLOCK);
    await rm(this.folder, { recursive: true });
  }

  get follower() {
    return this.nodes.find((node) => node !== this.leader) as Node;
  }

  get folders() {
    return this.leader.replica.state.catalogue.folders;
  }

  /** The follower applies the entry only at {@link replicate}. */
  append(entry: Buffer) {
    this.log.push(entry);
    this.replicate(this.leader);
    return this.log.length;
  }

  replicate({ replica } = this.follower) {
    for (let index = replica.state.appliedIndex; index < this.log.length; index++)
      replica.apply(index + 1, this.log[index] as Buffer);
  }

  async elect(node = this.follower) {
    await this.leader.replica.follow();
    this.leader = node;
    this.replicate(node);
    node.replica.lead();
    await this.flush();
  }

  async setRoutes(routes: Record<string, string>) {
    this.routes = routes;
    this.append(controlEntry('settings', this.#settings(), this.now * 1_000));
    await this.flush();
  }

  /** Waits until all stores have the whole log, unless the gate is closed. */
  async flush() {
    const { replica } = this.leader;
    if (this.flushGate !== undefined) return;
    if (replica.state.seriesDeletions.hasWaiting)
      this.append(controlEntry('deletion-step', { hosts: 9 }, this.now * 1_000));
    const isBehind = ({
      replica: {
        flush: { isFlushing },
        targets,
      },
    }: Node) =>
      isFlushing && (targets.written.length < targets.histories.length || targets.flushed < this.log.length);
    const deadlineMs = performance.now() + 30_000;
    for (this.replicate(); this.nodes.some(isBehind); this.replicate()) {
      if (performance.now() > deadlineMs)
        throw new Error(`a flush failed: ${replica.flush.failing[0]?.[1].detail}`);
      await delay(1);
    }
  }

  /** Shortens the part of the log that the next leader writes to Redis again. */
  logWatermarks() {
    for (const mark of this.leader.replica.targets.watermarks)
      this.append(controlEntry('watermark', mark, this.now * 1_000));
  }

  async send(reports: readonly Report[], { hostId, series }: HostSeries) {
    const block = new Block(encodeBlock(reports));
    const records: number[] = [];
    for (let at = block.start; at < block.end; at = block.next(at)) records.push(at);
    const schemas = [...new Map(reports.map(({ schema }) => [schema.hash, schema])).values()];
    await this.leader.replica.writer.submit({ block, schemas, records });
    const batch = new SampleBatch();
    for (const { key, timestamps, values } of series)
      for (const [row, timeMs] of timestamps.entries())
        batch.of(hostId).add(key, timeMs, values[row] as number, false);
    const { refusals } = await this.leader.replica.writer.submitSamples({ hosts: batch.hosts, metadata: [] });
    expect(refusals).toEqual([]);
    await this.flush();
  }

  async forget(hostId: string) {
    this.append(controlEntry('forget', { hostIds: [hostId] }, this.now * 1_000));
    await this.flush();
  }

  async applyTombstones(tombstones: readonly Tombstone[]) {
    const { startMs = 0, endMs = 0 } = tombstones[0] as Tombstone;
    const series = tombstones as DeletedSeries[];
    await this.leader.replica.writer.deleteSeries({
      id: randomUUID(),
      by: '',
      description: '',
      startMs,
      endMs,
      series,
    });
    await this.flush();
  }

  /** Adopts the bucket `first`. `meanwhile` replaces each wait for the answer of its owner. */
  async adopt(meanwhile = async () => {}) {
    const wait = vi.spyOn(OwnerChallenges.prototype, 'awaitPoll').mockImplementation(meanwhile);
    return this.leader.shared.adopt(0, 'first').finally(() => wait.mockRestore());
  }

  /** Runs the background work of both nodes. */
  async maintain(passes = 1) {
    for (let pass = 0; pass < passes; pass++) {
      for (const node of [this.leader, this.follower]) {
        if (this.redisUrl === undefined) this.replicate();
        this.running = node;
        await node.sealed?.maintain();
        await node.shared.maintain();
      }
    }
    if (this.failures.length > 0) throw this.failures[0];
  }

  targetOf({ replica }: Node) {
    return replica.targets.targetOf(this.redisUrl === undefined ? 'main' : 'main/packed') as PackedTarget;
  }

  /** The follower begins its read before it has applied the latest changes of the catalogue. */
  async check() {
    if (this.flushGate !== undefined) return;
    const timer = setTimeout(() => this.replicate(), 30);
    await this.checkRows(this.targetOf(this.follower)).finally(() => clearTimeout(timer));
    await this.checkRows(this.targetOf(this.leader));
    await this.#checkSweep();
  }

  checkSnapshot() {
    const reader = new SnapshotReader();
    for (const part of writeSnapshot(this.leader.replica.state)) reader.push(part);
    this.replicate();
    expect(reader.end().catalogue.save()).toEqual(this.follower.replica.state.catalogue.save());
  }

  async listBlocks(path = 'first') {
    const names = await readdir(join(this.folder, path), { recursive: true });
    return names.filter((name) => name.includes('.block')).sort();
  }

  /** A query skips Redis before `unsealedFrom`, so the blocks alone must have those reports. */
  async #checkSweep() {
    const { history, replica } = this.leader;
    const { unsealedFrom: end } = replica.state.catalogue;
    const start = this.now - RETENTION + 1;
    for (const hostId of end > start ? Object.keys(this.routes) : []) {
      const [reports] = await new HostBlocks(history, {
        hostId,
        start,
        end,
        origin: 'reported',
        resolution: 'raw',
      }).series();
      const expected = [...(this.hosts.get(hostId)?.keys() ?? [])].filter(
        (time) => time >= start && time < end,
      );
      expect([...(reports?.times ?? [])], 'wrong sealed range').toEqual(expected.sort((a, b) => a - b));
    }
  }

  #settings() {
    const routes = Object.entries(this.routes).map(([hosts, bucket]) => ({ hosts, cluster: 'main', bucket }));
    return { ...QUOTAS, storage: { routes, historyMs: RETENTION * 1_000, layout: 'packed' as const } };
  }

  async #stopNodes() {
    for (const { replica, sealed, store } of this.nodes.splice(0)) {
      await replica.stop(0);
      await sealed?.stop();
      await store.close();
    }
  }

  async #openStore(prefix: string) {
    if (this.redisUrl !== undefined) {
      const document = { mode: 'standalone', addresses: [new URL(this.redisUrl).host], prefix } as const;
      const settings = {
        storageCluster: () => document,
        codecOf: () => undefined,
        onChange: () => undefined,
      };
      const options = { url: this.redisUrl, windowSeconds: 600, settings, logger: silentLogger };
      return { store: new StorageClusters({ ...options, codec: 'columns' }), sealed: undefined };
    }
    const folder = join(this.folder, randomUUID());
    await mkdir(folder);
    const store = await EmbeddedStore.open({ folder, clock: this.storeClock, bytesMax: this.storeBytesMax });
    const sealed: SealedStore = await SealedStore.open({
      store,
      partitionCount: 1,
      wrapBucket: (bucket, { name }) => (name === undefined ? bucket : this.disturbBucket(bucket)),
      guards: {
        ...createOpenGuards(),
        unflushedFrom: () => (this.starting?.sealed === sealed ? 0 : Infinity),
      },
    });
    return { store, sealed };
  }

  async #openNode(prefix: string) {
    const clusterId = this.#clusterId;
    const { store, sealed } = await this.#openStore(prefix);
    const opened = openSharedHistory(sealed ?? store, {
      clusterId,
      partitionCount: 1,
      windowSeconds: 600,
      clock: systemClock,
      logger: silentLogger,
      documentOf: (bucket) => this.documents[bucket],
      addressOf: ({ bucket, document }) => ({
        kind: 'folder',
        name: bucket,
        path: join(this.folder, (document as { path: string }).path),
      }),
      openBucket: (address) => this.disturbBucket(openBucket(address)),
      onCorrupt: (detail) => this.corruptions.add(detail),
    });
    const scope = { partition: 0, partitions: 1, clusterId, logBytesMax: 1e6, settings: this.retentions };
    const targetOf = (tier: string): Target => ({
      ...(sealed === undefined
        ? buildTarget(redisTargetParts(opened.history, store, tier, scope))
        : buildTarget(sealed.targetParts(new Semaphore(1), scope))),
      gatherMs: 0,
      turn: (work) => this.flushGate?.then(work) ?? work(),
    });
    const propose = async (entry: Buffer) => {
      if (this.leader.replica !== replica) throw new Fault('unavailable', 'another node leads');
      return readEntry(entry).kind === 'catalogue'
        ? this.proposeChange(entry)
        : this.append(Buffer.from(entry));
    };
    const read = async (from: number) =>
      this.log.slice(from - 1, replica.state.appliedIndex).map((data, i) => ({ index: from + i, data }));
    const replica: PartitionReplica = new PartitionReplica({
      clock: systemClock,
      random: systemRandom,
      logger: silentLogger,
      state: new PartitionState(QUOTAS),
      log: { logId: clusterId, propose, read, hold: () => undefined },
      target: targetOf('main'),
      otherTarget: targetOf,
      cache: new EntryCache(),
      defer: (run) => void setImmediate(run),
      settings: () => this.#settings(),
    });
    // All reports are late, which a leader would take for a clock that is ahead.
    Object.defineProperty(replica, 'certainMs', { configurable: true, get: () => this.now * 1_000 });
    const node: Node = { ...opened, replica, sealed, store };
    opened.shared.attach(0, replica);
    this.replicate(node);
    replica.start();
    await this.targetOf(node).identity();
    return node;
  }
}
