/**
 * A seeded simulation of config-sync and its readers on a fake clock. Its faults are outages, delayed
 * messages, lost notifications, crashes between any two messages, manual edits in Redis, an emptied Redis and
 * a restored Consul. Its requests are puts, deletes, applies and mode switches.
 *
 * 1. Versions never decrease in Redis or in a reader.
 * 2. An acknowledged write, or a later one, is in Consul.
 * 3. In every state of Consul, a document agrees with its newest history record, an apply is complete or
 *    absent,
 * every route has its storage, and a head counts the keys of its family.
 * 4. After recovery, Redis and every reader have exactly the documents in Consul, so no deletion is missed.
 * 5. The epoch changes only after a restore.
 *
 * `CONFIG_SEEDS=N` runs the seeds 1 to N.
 */
import { EmbeddedConsul, type KvOperation } from '@ringwatch/consul-client';
import { afterEach, expect, test, vi } from 'vitest';
import { seedList } from '../../../../tools/services/seeds.mjs';
import { DocumentTable } from '../document-table.ts';
import { HISTORY_PREFIX } from '../layout.ts';
import { CopyView } from '../read/copy-view.ts';
import { FamilyMirror } from '../read/family-mirror.ts';
import { SourceOfTruth } from '../source-of-truth.ts';
import { NO_VERSION } from '../version.ts';
import { backUp } from './network.suite.ts';
import { simulate } from './simulate.suite.ts';
import { World } from './world.suite.ts';

const SEEDS = seedList('CONFIG_SEEDS', { quick: 1, full: 16 });
const PLANTED_SEEDS_MAX = 40;
const TIMEOUT_MS = 180_000;

afterEach(() => void vi.restoreAllMocks());

test.each(SEEDS)(
  'configuration converges and never goes back, seed %i',
  { timeout: TIMEOUT_MS },
  async (seed) => {
    const { violations, events } = await simulate(seed);
    expect(violations).toEqual([]);
    expect(events.puts).toBeGreaterThan(0);
  },
);

test('a run is reproducible, and includes every kind of event', { timeout: TIMEOUT_MS }, async () => {
  const outcome = await simulate(3);
  expect(outcome.violations).toEqual([]);
  expect(await simulate(3)).toEqual(outcome);
  expect(Object.entries(outcome.events).filter(([, count]) => count === 0)).toEqual([]);
});

test('a document that is created again after a restore supersedes its lost tombstone', async () => {
  const world = await World.open(1);
  const { store } = world.pick(world.stores);
  const finish = (write: Promise<unknown>): Promise<unknown> => Promise.all([write, world.advance(30_000)]);
  await finish(store.put('feature-flags', 'other', { enabled: true }));
  const restore = await backUp(world.consul);
  await finish(store.put('feature-flags', 'a', { enabled: true }));
  await finish(store.delete('feature-flags', 'a'));
  await finish(restore());
  world.emptyRedis();
  await finish(store.put('feature-flags', 'a', { enabled: false }));
  await world.checkConverged();
  await world.close();
  expect([...world.checker.violations]).toEqual([]);
});

/* oxlint-disable typescript/unbound-method -- Each original is called with its receiver. */
const { update } = DocumentTable.prototype;
const { transact } = EmbeddedConsul.prototype;
const { changedKeys } = FamilyMirror.prototype;
/* oxlint-enable typescript/unbound-method */

/** Replaces each transaction with the transactions that `rewrite` returns. */
function plantInTransactions(
  rewrite: (operations: readonly KvOperation[]) => readonly KvOperation[][],
): void {
  vi.spyOn(EmbeddedConsul.prototype, 'transact').mockImplementation(async function (
    this: EmbeddedConsul,
    all,
  ) {
    for (const operations of rewrite(all)) {
      const refusals = await transact.call(this, operations);
      if (refusals.length > 0) return refusals;
    }
    return [];
  });
}

function plantInUpdates(planted: typeof update): void {
  vi.spyOn(DocumentTable.prototype, 'update').mockImplementation(planted);
}

const isRecord = (operation: KvOperation): boolean =>
  operation.kind === 'put' && operation.key.startsWith(HISTORY_PREFIX);

const PLANTED_BUGS: readonly { bug: string; violation: RegExp; plant: () => unknown }[] = [
  {
    bug: 'a reader accepts an earlier version',
    violation: /^version decreased: the (reader|query)/,
    plant: () =>
      plantInUpdates(function (this: DocumentTable, family, documents, source) {
        for (const known of documents.flatMap(({ key }) => this.get(family, key) ?? []))
          Object.assign(known, { document: { ...known.document, version: NO_VERSION } });
        return update.call(this, family, documents, source);
      }),
  },
  {
    bug: 'a reader ignores tombstones from Redis',
    violation: /^deletion missed/,
    plant: () =>
      plantInUpdates(function (this: DocumentTable, family, documents, source) {
        const kept = documents.filter(({ text }) => text !== undefined || source !== 'redis');
        return update.call(this, family, kept, source);
      }),
  },
  {
    bug: 'a reader does not detect lost notifications',
    violation: /^(deletion missed|not converged)/,
    plant: () => vi.spyOn(CopyView.prototype, 'checkRevision').mockReturnValue(),
  },
  {
    bug: 'a reader fetches only the last document of a transaction',
    violation: /^(deletion missed|not converged)/,
    plant: () =>
      vi.spyOn(FamilyMirror.prototype, 'changedKeys').mockImplementation(function (this: FamilyMirror, head) {
        return changedKeys.call(this, head)?.slice(-1);
      }),
  },
  {
    bug: 'a restore begins no new epoch',
    violation: /^(deletion missed|not converged)/,
    plant: () => vi.spyOn(SourceOfTruth.prototype, 'raiseEpoch').mockResolvedValue(1),
  },
  {
    bug: 'history records have a transaction of their own',
    violation: /^history disagrees/,
    plant: () => plantInTransactions((all) => [all.filter((one) => !isRecord(one)), all.filter(isRecord)]),
  },
];

test.each(PLANTED_BUGS)(
  'the simulation finds that $bug',
  { tags: ['full'], timeout: TIMEOUT_MS },
  async ({ violation, plant }) => {
    plant();
    const found: string[] = [];
    for (let seed = 1; seed <= PLANTED_SEEDS_MAX && found.length === 0; seed++)
      found.push(...(await simulate(seed)).violations.filter((text) => violation.test(text)));
    expect(found).not.toEqual([]);
  },
);
