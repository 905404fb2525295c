/** Gives a checkout the data of cluster version 9, and records how that data must read back. */
import { exchange, request } from '../json-request.ts';
import { encodeWriteRequest, remoteWrite } from '../prometheus/remote-write.ts';
import { until } from '../until.ts';
import { BACKUP_FOLDER, type FixtureId, type Version9Data } from './fixture.ts';
import type { ReleaseSystem } from './release-system.ts';
import * as series from './version-9-series.ts';
import { BACKUP_SCHEDULE, readDeliveries, readHaPairs } from './version-9-state.ts';

export class Version9Writer {
  readonly #system: ReleaseSystem;
  readonly #hasBucket: boolean;
  readonly #deletions: series.Deletion[] = [];
  #deliveries: readonly object[] = [];
  #backedUpReports = 0;

  constructor(system: ReleaseSystem, store: FixtureId['store']) {
    this.#system = system;
    this.#hasBucket = store === 'redis';
  }

  /** Writes the blocks, and the state that a truncation of the log then leaves only in snapshots. */
  async writeHistory(): Promise<void> {
    const system = this.#system;
    await this.#configure();
    await remoteWrite(system.broker, encodeWriteRequest(series.sealedSeries()));
    const reports = series.sealedReports();
    await system.post(reports, reports.length);
    // A stop flushes the log, and only flushed windows are sealed.
    await system.stop('clean');
    await system.start('columns');
    await until('the blocks', () => this.#isSealed());
    await this.#backUp();
    await this.#delete(series.UNDONE_DELETION);
    await system.runCli('store', 'restore', '--no-configuration', BACKUP_FOLDER);
    await this.#delete(series.EARLY_DELETION);
    this.#deletions.push(series.EARLY_DELETION);
    await request(`${system.broker}/api/v1/backup/schedules`, 'POST', BACKUP_SCHEDULE);
  }

  /** Deletes series shortly before the `round`th stop, and takes a backup that has their tombstones. */
  async recordState(round: number): Promise<void> {
    this.#deliveries = await this.#system.withGateway(async (url) => {
      await until('a delivery', async () => (await readDeliveries(url)).length > 0);
      return readDeliveries(url);
    });
    await this.#delete(series.lateDeletion(round));
    this.#deletions.push(series.lateDeletion(round));
    await this.#backUp();
  }

  /** @throws if the release has rewritten the blocks of the last deletion. */
  async finishRound(): Promise<Version9Data> {
    const tombstoned = await this.#system.scrapeAll('ringwatch_history_blocks_with_tombstones');
    if (!this.#hasBucket && tombstoned.includes(0))
      throw new Error('a broker has no block with tombstones; write the fixtures again');
    return {
      sealed: series.sealedSeries(this.#deletions),
      deliveries: this.#deliveries,
      haPairs: await readHaPairs(this.#system.broker),
      backedUpReports: this.#backedUpReports,
    };
  }

  async #configure(): Promise<void> {
    const config = `${this.#system.configSync}/api/v1/config`;
    const { value } = (await request(`${config}/brokers/settings`)) as { value: object };
    await request(`${config}/brokers/settings`, 'PUT', { ...value, dropSeries: [series.DROPPED_METRIC] });
    if (!this.#hasBucket) return;
    await request(`${config}/buckets/history`, 'PUT', { kind: 'redis', storageCluster: 'main' });
    await request(`${config}/routes/sealed`, 'PUT', {
      hosts: 'sealed-*',
      storageCluster: 'main',
      bucket: 'history',
    });
  }

  /** The sealed hosts share a partition. Each replica lists its own blocks, and the leader shared blocks. */
  async #isSealed(): Promise<boolean> {
    const { brokers } = this.#system;
    let listings = 0;
    for (const broker of brokers)
      for (const partition of [0, 1]) {
        const { body } = await exchange(`${broker}/api/v1/backup/partitions/${partition}/blocks`);
        const { blocks = [] } = body as { blocks?: { endMs: number }[] };
        if (blocks.some(({ endMs }) => endMs === series.SEALED_RANGE.end * 1_000)) listings++;
      }
    return listings >= (this.#hasBucket ? 1 : brokers.length);
  }

  async #delete({ metric, end }: series.Deletion): Promise<void> {
    await this.#system.deleteSeries(`match[]=${metric}&end=${end}`);
  }

  async #backUp(): Promise<void> {
    const system = this.#system;
    const configSync = new URL(system.configSync).host;
    await system.runCli('store', 'backup', '--incremental', BACKUP_FOLDER, '--config-sync', configSync);
    this.#backedUpReports = system.acknowledged.length;
  }
}
