/**
 * Copies a real embedded store to a real Redis. Between any read and its write, data may be deleted, blocks
 * may be rewritten, and the copy may crash. Redis loses some acknowledged writes.
 */
import { randomUUID } from 'node:crypto';
import { mkdtemp, rm } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import type { Tombstone } from '@ringwatch/history-blocks';
import { Fault, Semaphore, silentLogger } from '@ringwatch/kernel';
import { systemClock } from '@ringwatch/kernel/system';
import { type Report } from '@ringwatch/metrics';
import { reportOf } from '@ringwatch/metrics/fake';
import { EmbeddedStore, StorageClusters } from '@ringwatch/metrics-store';
import type { PackedTarget } from '@ringwatch/replica';
import type { HostSeries } from '@ringwatch/samples';
import { expect } from 'vitest';
import { redisTargetParts } from '../buckets/redis-target.ts';
import { HistoryModel, HOSTS, HOUR, ORIGIN, RETENTION } from '../history-model.suite.ts';
import { createOpenGuards } from '../open-guards.suite.ts';
import { SealedStore } from '../sealed-store.ts';
import { buildTarget } from '../target/build-target.ts';
import { HostCopy, type CopyCursor } from './host-copy.ts';

const TIER = 'main/packed';
const ATTEMPTS_MAX = 500;
/** The retention in force differs from that of the stored rows. */
const SETTINGS = { rawRetentionMsOf: () => 0, historyRetentionMsOf: () => RETENTION * 500 };
const SCOPE = { partition: 0, partitions: 1, clusterId: 'c', logBytesMax: 1e6, settings: SETTINGS };

export class CopyModel extends HistoryModel {
  #index = 1;
  #sealed!: SealedStore;
  #clusters!: StorageClusters;
  #source!: PackedTarget;
  #redis!: PackedTarget;

  async run(url: string): Promise<void> {
    const monotonicMs = () => systemClock.monotonicMs() + (this.now - ORIGIN) * 1_000;
    const clock = { ...systemClock, nowMs: () => this.now * 1_000, monotonicMs };
    const folder = await mkdtemp(join(tmpdir(), 'ringwatch-move-'));
    const store = await EmbeddedStore.open({ folder, clock });
    const document = { mode: 'standalone' as const, addresses: [new URL(url).host], prefix: randomUUID() };
    const settings = { storageCluster: () => document, codecOf: () => undefined, onChange: () => undefined };
    this.#clusters = new StorageClusters({
      url,
      windowSeconds: 600,
      codec: 'columns',
      settings,
      clock,
      logger: silentLogger,
    });
    this.#sealed = await SealedStore.open({ store, partitionCount: 1, guards: createOpenGuards() });
    this.#source = buildTarget(this.#sealed.targetParts(new Semaphore(1), SCOPE));
    this.#redis = buildTarget(redisTargetParts(undefined, this.#clusters, TIER, SCOPE)) as PackedTarget;
    try {
      for (const tier of ['main', TIER]) await this.#clusters.get(tier).store.identity();
      await this.#fill();
      await this.#moveAndCheck();
    } finally {
      await this.#clusters.close();
      await store.close();
      await rm(folder, { recursive: true });
    }
  }

  async send(reports: readonly Report[], samples: HostSeries): Promise<void> {
    await this.#source.write(reports, this.#nextWrite());
    await this.#source.samples.write([samples], this.#nextWrite());
  }

  async forget(hostId: string): Promise<void> {
    const { logged } = this.#nextWrite();
    for (const target of [this.#source, this.#redis])
      await target.forget([hostId], logged, await target.identity());
  }

  async applyTombstones(tombstones: readonly Tombstone[]): Promise<void> {
    const options = this.#nextWrite();
    for (const target of [this.#source, this.#redis]) await target.deleteSeries(tombstones, options);
  }

  /** Leaves hours that exist only as rollups, blocks of two retentions, tombstones and windows. */
  async #fill(): Promise<void> {
    for (let step = 0; step < 8; step++) {
      this.now += 18 * HOUR;
      await this.#sealed.maintain();
      for (let i = 0; i < 3; i++) await this.write(10);
      const archived = reportOf('archive', this.now - 5 * HOUR, { load: step });
      await this.#source.write([archived], { ...this.#nextWrite(), retentionMs: () => RETENTION * 3_000 });
      await this.deleteSeries();
    }
  }

  async #moveAndCheck(): Promise<void> {
    for (const hostId of HOSTS) await this.#copyHost(hostId);
    await this.checkRows(this.#redis);
    this.isCalm = true;
    this.now += 30 * HOUR;
    await this.checkRows(this.#redis);
    for (let pass = 0; pass < 3; pass++) await this.#sealed.maintain();
    for (const hostId of HOSTS) await this.#copyHost(hostId);
    await this.checkRollups(this.#redis);
  }

  async #copyHost(hostId: string): Promise<void> {
    let cursor: CopyCursor | undefined;
    for (let attempt = 0; attempt < ATTEMPTS_MAX; attempt++) {
      const { logged } = this.#nextWrite();
      const stores = {
        source: this.#disturbSource(hostId),
        destination: this.#disturbRedis(hostId),
        clusters: this.#clusters,
      };
      const copy = new HostCopy({ ...stores, hostId, history: this.#sealed.history, tier: TIER, logged });
      try {
        cursor = await copy.copyPart(cursor);
        expect(copy.problem, 'false problem').toBeUndefined();
        if (cursor === undefined) return;
      } catch (error) {
        if (!(error instanceof Fault)) throw error;
      }
    }
    expect.fail('the copy does not end');
  }

  #disturbSource(hostId: string): PackedTarget {
    const { packed, samples, summaries, sampleRollups } = this.#source;
    const disturb = async <T>(read: Promise<T>): Promise<T> => {
      const result = await read;
      const event = this.isCalm ? Infinity : this.below(16);
      if (event === 0) throw new Fault('unavailable', 'the broker has crashed');
      if (event === 1) await this.#sealed.maintain();
      if (event === 2 || event === 3) await this.deleteSeries(hostId);
      return result;
    };
    const hours: typeof summaries.hours = async (...request) => {
      const found = await summaries.hours(...request);
      if (found.length > 0 && hostId === HOSTS[0]) await this.delete(hostId);
      return found;
    };
    return {
      ...this.#source,
      packed: { chunks: (...request) => disturb(packed.chunks(...request)) },
      samples: { ...samples, pages: (...request) => disturb(samples.pages(...request)) },
      summaries: { ...summaries, hours },
      sampleRollups: { ...sampleRollups, pages: (...request) => disturb(sampleRollups.pages(...request)) },
    };
  }

  /** A deletion during a read changes the blocks, which ends the part. Only Redis can fence a later one. */
  #disturbRedis(hostId: string): PackedTarget {
    const write: PackedTarget['write'] = async (reports, options) => {
      if (!this.isCalm && this.below(4) === 0) await this.deleteSeries(hostId);
      return this.below(4) === 0 ? reports.map(() => 'written') : this.#redis.write(reports, options);
    };
    return { ...this.#redis, write };
  }

  #nextWrite() {
    this.#index++;
    return {
      retentionMs: () => RETENTION * 1_000,
      nowMs: this.now * 1_000,
      logged: { log: 'c', index: this.#index },
    };
  }
}
