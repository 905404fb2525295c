import { expect, test } from 'vitest';
import { planDiskLimit } from './disk-limit.ts';

const GIB = 2 ** 30;
const PART = 0.1;

/** A disk whose stores evict as `Maintenance` does. Sizes are in GiB. */
class Disk {
  foreign = 0;
  readonly stores;

  constructor(
    readonly size: number,
    brokers = 1,
  ) {
    this.stores = Array.from({ length: brokers }, () => ({
      history: 0,
      rollups: 0,
      evicted: 0,
      keptBytes: undefined as number | undefined,
    }));
  }

  get available() {
    return this.stores.reduce((free, one) => free - one.history - one.rollups, this.size - this.foreign);
  }

  /** Returns the lowest free space. */
  write(steps: number, history: number, rollups = 0) {
    let lowest = Infinity;
    for (let i = 0; i < steps; i++)
      for (const store of this.stores) {
        store.history += history;
        store.rollups += rollups;
        lowest = Math.min(lowest, this.available);
        const share = GIB / this.stores.length;
        const disk = { sizeBytes: this.size * share, availableBytes: this.available * share, logBytes: GIB };
        const sizes = { historyBytes: store.history * GIB, rollupBytes: store.rollups * GIB };
        const limit = planDiskLimit(disk, { ...sizes, keptBytes: store.keptBytes }, PART);
        store.keptBytes = limit.keptBytes;
        if (sizes.historyBytes <= limit.bytesMax) continue;
        const left = Math.max(limit.bytesMin, (1 - PART) * limit.bytesMax) / GIB;
        store.evicted += store.history - left;
        store.history = left;
      }
    return lowest;
  }

  get first() {
    return this.stores[0] as Disk['stores'][number];
  }
}

test('an empty disk holds more than 32 GiB', () => {
  const disk = new Disk(65);
  disk.write(500, 0.1);
  expect(disk.first.evicted).toBe(0);
});

test.each([1, 3, 7])('%i stores and their rollups use the disk, and keep its alerts quiet', (brokers) => {
  const disk = new Disk(500, brokers);
  const lowest = disk.write(20_000, 0.1, 0.002);
  expect(lowest).toBeGreaterThan(0.14 * disk.size);
  expect(lowest).toBeLessThan(0.18 * disk.size);
  // They differ by the phase of their evictions, and by the margin before a store grows again.
  const sizes = disk.stores.map(({ history }) => history);
  expect(Math.min(...sizes)).toBeGreaterThan((1 - PART) ** 2 * Math.max(...sizes));
});

test.each([10, 100, 300, 5_000])('a program that fills the disk after %i writes erases nothing', (steps) => {
  const disk = new Disk(500);
  disk.write(steps, 1);
  const { history, evicted } = disk.first;
  disk.foreign = disk.available;
  disk.write(100, 0);
  expect(disk.first).toMatchObject({ history, evicted });
});

test('on a crowded disk, a store evicts no more than it writes, and grows again when there is room', () => {
  const disk = new Disk(500);
  disk.write(200, 1);
  disk.foreign = 270;
  for (let i = 0; i < 1_000; i++) {
    disk.write(1, 1);
    expect(disk.first.history).toBeGreaterThanOrEqual(200);
    expect(disk.available).toBeGreaterThan(0);
  }
  disk.foreign = 0;
  const { evicted } = disk.first;
  disk.write(150, 1);
  expect(disk.first.evicted).toBe(evicted);
});

test('a new store on a disk that is 90% full may use half of the rest', () => {
  const disk = new Disk(500);
  disk.foreign = 450;
  disk.write(24, 1);
  expect(disk.first.evicted).toBe(0);
});

test('a store that grew under an explicit limit evicts nothing without it', () => {
  const disk = new Disk(500);
  Object.assign(disk.first, { history: 480, keptBytes: 100 * GIB });
  disk.write(10, 0);
  expect(disk.first.evicted).toBe(0);
});

test('a store that already uses its reserve keeps its size, and never fills the disk', () => {
  const disk = new Disk(40);
  Object.assign(disk.first, { history: 32, rollups: 5 });
  expect(disk.write(5_000, 0.01)).toBeGreaterThan(1);
  expect(disk.first.history).toBeGreaterThanOrEqual(32);
});
