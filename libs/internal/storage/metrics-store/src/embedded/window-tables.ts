/** The tables of an embedded store, with the transactions and fences that a write to them needs. */
import type { Clock } from '@ringwatch/kernel';
import { DAY_MS, type RollupStore } from '@ringwatch/samples';
import type { Database } from 'lmdb';
import { ChunkTree } from './chunk-tree.ts';
import type { EmbeddedDatabase, Root } from './embedded-database.ts';
import { EmbeddedPages } from './embedded-pages.ts';
import { EmbeddedSummaries } from './embedded-summaries.ts';
import { decodeHost, HostMemory, type HostDocument } from './known-host.ts';
import type { LmdbTransactions } from './lmdb-transactions.ts';
import { PageTree, ROLLUP_TABLES } from './page-tree.ts';
import { PartitionFences } from './partition-fences.ts';
import { StoredSchemas } from './stored-schemas.ts';

export class WindowTables {
  readonly clock: Clock;
  readonly windowSeconds: number;
  readonly transactions: LmdbTransactions;
  readonly schemas: StoredSchemas;
  readonly summaries: EmbeddedSummaries;
  readonly chunks: ChunkTree;
  readonly pages: PageTree;
  readonly samples: EmbeddedPages;
  readonly rollupPages: PageTree;
  readonly rollupDays: EmbeddedPages;
  readonly sampleRollups: RollupStore;
  readonly inMemory = new HostMemory();
  readonly fences = new PartitionFences();
  /** Compaction replaces the handle, so callers must not keep it across an `await`. */
  hosts: Database<HostDocument, string>;

  constructor({ root, clock, transactions }: EmbeddedDatabase) {
    const windowSeconds = Number(root.get('window'));
    this.clock = clock;
    this.windowSeconds = windowSeconds;
    this.transactions = transactions;
    this.schemas = new StoredSchemas(root);
    this.summaries = new EmbeddedSummaries(root, this.transactions, this.schemas);
    this.chunks = new ChunkTree({ root, clock, schemaOf: (hash) => this.schemas.get(hash), windowSeconds });
    this.pages = new PageTree(root, windowSeconds);
    this.samples = new EmbeddedPages({
      tree: this.pages,
      transactions: this.transactions,
      clock,
      windowSeconds,
    });
    this.rollupPages = new PageTree(root, DAY_MS / 1_000, ROLLUP_TABLES);
    this.rollupDays = new EmbeddedPages({
      tree: this.rollupPages,
      transactions: this.transactions,
      clock,
      windowSeconds: DAY_MS / 1_000,
    });
    this.sampleRollups = this.samples.openRollups(this.rollupDays);
    this.hosts = openHosts(root);
    for (const { key: hostId, value } of this.hosts.getRange())
      this.inMemory.restore(hostId, decodeHost(value));
  }

  /** Unix seconds; Infinity if there is no window. */
  get oldestWindow(): number {
    return Math.min(this.chunks.oldestWindow ?? Infinity, this.pages.oldestWindow ?? Infinity);
  }

  /** Switches to another database with the same content. No transaction may be running. */
  switchTo(root: Root): void {
    this.hosts = openHosts(root);
    for (const table of [this.schemas, this.summaries, this.chunks, this.pages, this.rollupPages])
      table.switchTo(root);
  }
}

function openHosts(root: Root): Database<HostDocument, string> {
  return root.openDB({ name: 'hosts', encoding: 'json' });
}
