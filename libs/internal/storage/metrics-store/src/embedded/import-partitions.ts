/**
 * Copies partitions from one closed embedded store to another, to assemble a store from those of several
 * brokers. Window summaries are not copied, because a restored cluster rebuilds them under its new id.
 *
 * Tested by libs/internal/runtime/cluster-node/src/snapshots/snapshots.spec.ts.
 */
import { Fault } from '@ringwatch/kernel';
import type { Key, RootDatabase } from 'lmdb';
import { checkLmdbFile } from './lmdb-file.ts';
import { openDatabase } from './open-database.ts';
import { ROLLUP_TABLES } from './page-tree.ts';

export interface PartitionImport {
  /** The folders of the two stores. The target is created if it is missing. */
  readonly from: string;
  readonly to: string;
  /** The target must not have any of these yet. */
  readonly partitions: readonly number[];
  readonly partitionOf: (hostId: string) => number;
}

type Root = RootDatabase<string, string>;

/** The values of one transaction, which bounds the memory of an import. */
const TRANSACTION_BYTES = 16 * 1024 * 1024;
/** The memory of a pending value besides its bytes. */
const VALUE_OVERHEAD_BYTES = 256;

/**
 * Copies the history, rollups, hosts and flush marks of the partitions. It blocks the event loop.
 * @returns the bytes of the copied chunks and pages.
 * @throws {Fault} `data_loss` if the source is corrupt, `failed_precondition` if the window widths differ.
 */
export async function importPartitions(options: PartitionImport): Promise<number> {
  const { from, to, partitions, partitionOf } = options;
  checkLmdbFile(from);
  const source = await openDatabase({ folder: from });
  try {
    const windowSeconds = Number(source.root.get('window'));
    const target = await openDatabase({ folder: to, windowSeconds });
    try {
      const width = Number(target.root.get('window'));
      if (width !== windowSeconds) {
        const detail = `cannot merge embedded stores with windows of ${width} s and ${windowSeconds} s`;
        throw new Fault('failed_precondition', detail, { reason: 'window_mismatch' });
      }
      const wanted = new Set(partitions);
      const bytes = copyHosts(source.root, target.root, (hostId) => wanted.has(partitionOf(hostId)));
      mergeExpiries(source.root, target.root);
      target.root.transactionSync(() => {
        for (const key of ['serial', 'kept since']) {
          const values = [source, target].flatMap(({ root }) => root.get(key) ?? []).map(Number);
          if (values.length > 0) target.root.putSync(key, String(Math.max(...values)));
        }
        // A flush mark's key ends with its partition. Its value names the store that it describes.
        for (const { key, value } of source.root.getRange({ start: 'note/flushed/', end: 'note/flushed0' }))
          if (wanted.has(Number(key.split('/').at(-1))))
            target.root.putSync(key, value.replaceAll(source.identity, target.identity));
      });
      return bytes;
    } finally {
      await target.root.close();
    }
  } finally {
    await source.root.close();
  }
}

/** @returns the bytes of the copied chunks and pages. */
function copyHosts(source: Root, target: Root, isWanted: (hostId: string) => boolean): number {
  const hasHostAt = (field: number) => (key: Key) => isWanted((key as readonly Key[])[field] as string);
  copyTree(source, target, 'schemas', () => true);
  copyTree(source, target, 'hosts', (key) => isWanted(key as string));
  copyTree(source, target, 'rollups', hasHostAt(0));
  copyTree(source, target, 'unmerged', hasHostAt(1));
  for (const prefix of ['', ROLLUP_TABLES]) {
    copyTree(source, target, `${prefix}page-hosts`, (key) => isWanted(key as string));
    copyTree(source, target, `${prefix}page-schemas`, hasHostAt(0));
    copyTree(source, target, `${prefix}page-tasks`, (key) =>
      isWanted((key as readonly Key[]).at(-1) as string),
    );
  }
  copyTree(source, target, `${ROLLUP_TABLES}pages`, hasHostAt(1));
  return copyTree(source, target, 'chunks', hasHostAt(1)) + copyTree(source, target, 'pages', hasHostAt(1));
}

/** @returns the bytes of the copied values. */
function copyTree(source: Root, target: Root, name: string, isWanted: (key: Key) => boolean): number {
  const from = source.openDB<Buffer, Key>({ name, encoding: 'binary' });
  const to = target.openDB<Buffer, Key>({ name, encoding: 'binary' });
  const pending: (readonly [Key, Buffer])[] = [];
  let [bytes, pendingBytes] = [0, 0];
  const commit = (): void => {
    to.transactionSync(() => {
      for (const [key, value] of pending.splice(0)) to.putSync(key, value);
    });
    pendingBytes = 0;
  };
  for (const { key, value } of from.getRange()) {
    if (!isWanted(key)) continue;
    pending.push([key, Buffer.from(value)]);
    bytes += value.length;
    pendingBytes += value.length + VALUE_OVERHEAD_BYTES;
    if (pendingBytes >= TRANSACTION_BYTES) commit();
  }
  commit();
  return bytes;
}

/** Keeps the earlier expiry of each window. An early expiry only costs a sweep that removes nothing. */
function mergeExpiries(source: Root, target: Root): void {
  const dueOf = (root: Root) => root.openDB<number, number>({ name: 'window-due', encoding: 'json' });
  const due = dueOf(target);
  const expiries = target.openDB<string, number[]>({ name: 'window-expiries', encoding: 'string' });
  const theirs = dueOf(source);
  target.transactionSync(() => {
    for (const { key: window, value: expiry } of theirs.getRange()) {
      const known = due.get(window);
      if (known !== undefined && known <= expiry) continue;
      if (known !== undefined) expiries.removeSync([known, window]);
      expiries.putSync([expiry, window], '');
      due.putSync(window, expiry);
    }
  });
}
