/**
 * Two backups and a pruning run side by side, and crash or are suspended, while the cluster changes.
 *
 * 1. At every moment, each manifest has all its objects.
 * 2. A backup has each row from before its start that was not deleted, and no row that was deleted before.
 * 3. A command that neither crashes nor is suspended succeeds.
 * 4. A final pruning leaves only the objects of the last backup.
 */
import { randomBelow, sleep } from '@ringwatch/kernel';
import { FakeClock, SeededRandom } from '@ringwatch/kernel/fake';
import { afterEach, expect, test, vi } from 'vitest';
import { Lease, LEASE_MS } from './lease.ts';
import { decodeManifest } from './manifest.ts';
import { ModelCluster, openMemoryBucket, readBackup } from './model-cluster.suite.ts';
import { pruneBackups } from './prune-backups.ts';
import { objectsOf, Repository } from './repository.ts';
import { writeBackup } from './write-backup.ts';

const SEEDS = process.env['FULL_TESTS'] === 'true' ? 200 : 5;
/** A search for a planted bug ends with the first seed that finds it. */
const BUG_SEEDS_MAX = 300;
const COMMANDS = 6;
const ignore = (): void => undefined;

class Simulation {
  readonly violations: string[] = [];
  readonly #clock = new FakeClock();
  readonly #objects = new Map<string, Buffer>();
  readonly #random: SeededRandom;
  readonly #cluster: ModelCluster;
  /** By backup id: the objects that it needs, and all objects when its manifest appeared. */
  readonly #written = new Map<string, { needed: string[]; objects: Map<string, Buffer> }>();
  readonly #expected: { id: string; kept: number[]; deleted: number[] }[] = [];

  constructor(seed: number) {
    this.#random = new SeededRandom(seed);
    this.#cluster = new ModelCluster(this.#random);
  }

  async run(): Promise<void> {
    const backUp = (repository: Repository) => this.#backUp(repository);
    const prune = (repository: Repository) => pruneBackups(repository, 1 + randomBelow(this.#random, 2));
    await backUp(this.#open(this.#objects));
    this.#checkManifests();
    const actors = Promise.all([backUp, backUp, prune].map((command) => this.#repeat(command)));
    await this.#clock.advance(1_000 * LEASE_MS.ignored);
    await actors;
    await backUp(this.#open(this.#objects));
    await pruneBackups(this.#open(this.#objects), 1);
    this.#checkManifests();
    const needed = new Set(this.#written.get(this.#expected.at(-1)?.id ?? '')?.needed);
    if (this.#objects.size !== needed.size + 1) this.violations.push('the pruning left unused objects');
    if (this.violations.length === 0) await this.#checkRows();
  }

  async #backUp(repository: Repository): Promise<void> {
    const cluster = this.#cluster;
    for (let i = 0; i < 8; i++) await cluster.change();
    const acknowledged = [...cluster.rows];
    const deleted = [...cluster.deleted];
    const { id } = await writeBackup(repository, cluster, ignore);
    this.#expected.push({ id, deleted, kept: acknowledged.filter((row) => cluster.rows.has(row)) });
  }

  async #repeat(command: (repository: Repository) => Promise<unknown>): Promise<void> {
    for (let i = 0; i < COMMANDS; i++) {
      await sleep(this.#clock, randomBelow(this.#random, 1_200_000));
      await this.#runProcess(command);
    }
  }

  async #runProcess(command: (repository: Repository) => Promise<unknown>): Promise<void> {
    const clock = this.#clock;
    let hasCrashed = false;
    let resumesAtMs = 0;
    const bucket = openMemoryBucket(this.#objects, async (name, apply) => {
      await sleep(clock, Math.max(resumesAtMs - clock.nowMs(), randomBelow(this.#random, 40_000)));
      if (this.#random.next() < 0.01) hasCrashed = true;
      if (hasCrashed) throw new Error('crashed');
      const result = apply();
      this.#checkManifests();
      if (name.startsWith('leases') || this.#random.next() > 0.03) return result;
      resumesAtMs = clock.nowMs() + 2 * LEASE_MS.ignored;
      await sleep(clock, 2 * LEASE_MS.ignored);
      return result;
    });
    await command(new Repository(bucket, 'model', clock)).catch((error: unknown) => {
      if (!hasCrashed && resumesAtMs === 0)
        this.violations.push(`a healthy command failed: ${String(error)}`);
    });
  }

  #checkManifests(): void {
    for (const [name, content] of this.#objects) {
      const id = /^manifests\/(.*)\.json\.gz$/.exec(name)?.[1];
      if (id === undefined) continue;
      const written = this.#written.get(id) ?? {
        needed: objectsOf(id, decodeManifest(content, name)),
        objects: new Map(this.#objects),
      };
      this.#written.set(id, written);
      if (!written.needed.every((object) => this.#objects.has(object)))
        this.violations.push('a manifest lacks an object');
    }
  }

  async #checkRows(): Promise<void> {
    for (const { id, kept, deleted } of this.#expected) {
      const rows = await readBackup(this.#open(this.#written.get(id)?.objects ?? new Map()), id);
      if (!kept.every((row) => rows.has(row))) this.violations.push('a backup lacks a row');
      if (deleted.some((row) => rows.has(row))) this.violations.push('a backup has a deleted row');
    }
  }

  #open(objects: Map<string, Buffer>): Repository {
    return new Repository(openMemoryBucket(objects), 'model', this.#clock);
  }
}

async function findViolation(seeds: number): Promise<string | undefined> {
  for (let seed = 1; seed <= seeds; seed++) {
    const simulation = new Simulation(seed);
    await simulation.run();
    if (simulation.violations.length > 0) return `seed ${seed}: ${simulation.violations[0]}`;
  }
  return undefined;
}

afterEach(() => void vi.restoreAllMocks());

test('backups stay restorable through changes, crashes and pruning', { timeout: 300_000 }, async () => {
  expect(await findViolation(SEEDS)).toBeUndefined();
});

function ignoreLeases(ignored: string): void {
  const isRunning = Reflect.get(Lease.prototype, 'isRunning');
  vi.spyOn(Lease.prototype, 'isRunning').mockImplementation(async function (this: Lease, kind) {
    return (await isRunning.call(this, kind)) && kind !== ignored;
  });
}

type Listing = Awaited<ReturnType<ModelCluster['list']>>;

function changeListings(change: (listing: Listing) => Partial<Listing>): void {
  const list = Reflect.get(ModelCluster.prototype, 'list');
  vi.spyOn(ModelCluster.prototype, 'list').mockImplementation(async function (this: ModelCluster) {
    const listing = await list.call(this);
    return { ...listing, ...change(listing) };
  });
}

const LOST_OBJECT = /lacks an object|was deleted during/;

test.for<[string, () => void, RegExp]>([
  ['pruning ignores a running backup', () => ignoreLeases('backup'), LOST_OBJECT],
  ['a backup ignores a running pruning', () => ignoreLeases('prune'), LOST_OBJECT],
  [
    'a command outlives its lease',
    () => void vi.spyOn(Lease.prototype, 'check').mockReturnValue(),
    LOST_OBJECT,
  ],
  ['late rows are left out', () => changeListings(() => ({ unsealed: [] })), /lacks a row/],
  [
    'tombstones are left out',
    () => changeListings(({ blocks }) => ({ blocks: blocks.map((block) => ({ ...block, tombstones: [] })) })),
    /has a deleted row/,
  ],
])(
  'the model finds a planted bug: %s',
  { tags: ['full'], timeout: 300_000 },
  async ([, plant, violation]) => {
    plant();
    expect(await findViolation(BUG_SEEDS_MAX)).toMatch(violation);
  },
);
