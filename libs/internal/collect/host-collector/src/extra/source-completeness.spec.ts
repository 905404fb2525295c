import { mkdirSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { setImmediate } from 'node:timers/promises';
import { FakeClock, MemoryLogger, SeededRandom } from '@ringwatch/kernel/fake';
import { SOURCE_BY_METRIC, SOURCE_COMPLETE_KEYS } from '@ringwatch/metrics';
import { expect, onTestFinished, test, vi } from 'vitest';
import { writeTree } from '../fixture-tree.suite.ts';
import { HostCollector } from '../host-collector.ts';
import { SourceCompleteness } from './source-completeness.ts';

const STEP_MS = 10_000;
const LOOKBACK_STEPS = 30;
const SPACE = { bsize: 1, blocks: 3, bfree: 2, bavail: 1, files: 2, ffree: 1 };
const NAMES = ['a', 'b', 'c'];

/** A machine whose subjects each have a mount, a process, a cgroup, an array and a link. */
class Machine {
  readonly root = mkdtempSync(join(tmpdir(), 'ringwatch-complete-'));
  readonly clock = new FakeClock();
  readonly subjects = new Set(NAMES);
  failingMount: string | undefined;
  isProcReadable = true;
  collector = this.start();
  #writtenState = '';

  constructor() {
    onTestFinished(() => rmSync(this.root, { recursive: true }));
  }

  start(): HostCollector {
    mkdirSync(join(this.root, 'text'), { recursive: true });
    const onThread = async (path: string) => {
      if (path.endsWith(`/mount-${this.failingMount}`)) throw new Error('EIO');
      return SPACE;
    };
    const options = { clock: this.clock, onThread, textfileDir: join(this.root, 'text'), interfaces: ['*'] };
    return new HostCollector(new MemoryLogger(), this.root, options);
  }

  /** Returns the second of two reports, which has the readings that the first one has started. */
  async report(): Promise<ReadonlyMap<string, number>> {
    const state = [this.isProcReadable, ...this.subjects].join();
    if (state !== this.#writtenState) {
      this.#writeProc();
      this.#writeSys();
    }
    this.#writtenState = state;
    await this.clock.advance(STEP_MS);
    await this.collector.collect();
    do await setImmediate();
    while (this.collector.stuck);
    return this.collector.collect();
  }

  #writeProc(): void {
    const proc = join(this.root, 'proc');
    rmSync(proc, { recursive: true, force: true });
    if (!this.isProcReadable) return writeFileSync(proc, '');
    mkdirSync(join(proc, '1'), { recursive: true });
    const mounts = [...this.subjects].map((name) => `/dev/${name} /mount-${name} ext4 rw 0 0\n`);
    writeFileSync(join(proc, '1/mounts'), mounts.join(''));
    const arrays = [...this.subjects].map((name) => `md-job-${name} : active raid0 sda[0]\n`);
    writeFileSync(join(proc, 'mdstat'), arrays.join('\n'));
    for (const name of this.subjects) {
      const pid = 100 + NAMES.indexOf(name);
      mkdirSync(join(proc, `${pid}`));
      writeFileSync(join(proc, `${pid}/stat`), `${pid} (job-${name}) S ${'1 '.repeat(49)}\n`);
    }
  }

  #writeSys(): void {
    const sys = join(this.root, 'sys');
    rmSync(sys, { recursive: true, force: true });
    for (const name of this.subjects) {
      const files = {
        'fs/cgroup/cgroup.controllers': '',
        [`fs/cgroup/job-${name}.service/cpu.stat`]: 'usage_usec 1\n',
        [`fs/cgroup/job-${name}.service/memory.current`]: '1\n',
        [`class/net/job-${name}/operstate`]: 'up\n',
      };
      writeTree(files, sys);
    }
  }
}

const subjectOf = (key: string) => /(?:mount|job)-(\w)/.exec(key)?.[1];
const hasValue = (report: ReadonlyMap<string, number>, key: string) => !Number.isNaN(report.get(key) ?? NaN);

/** Applies the brokers' rule. */
function endsSeries(report: ReadonlyMap<string, number>, key: string): boolean {
  const source = SOURCE_BY_METRIC.get(key.split('{')[0] ?? '') ?? '';
  return !hasValue(report, key) && report.get(SOURCE_COMPLETE_KEYS.get(source) ?? '') === 1;
}

/** @returns the number of series that have ended. */
async function simulate(seed: number): Promise<number> {
  const random = new SeededRandom(seed);
  const machine = new Machine();
  /** The step of each open series' last value. */
  const open = new Map<string, number>();
  let ends = 0;
  for (let step = 0; step < 120; step++) {
    const name = NAMES[Math.floor(random.next() * NAMES.length)] as string;
    const event = Math.floor(random.next() * 24);
    if (event === 0) machine.collector = machine.start();
    if (event === 1) machine.failingMount = name;
    if (event === 2 || event === 3) machine.failingMount = undefined;
    if (event === 4 || event === 5) machine.subjects.delete(name);
    // A subject that returns within the lookback is a new one, whose series may wait for the gate.
    const hasOpenSeries = [...open.keys()].some((key) => subjectOf(key) === name);
    if (event >= 6 && event <= 9 && !hasOpenSeries) machine.subjects.add(name);
    machine.isProcReadable = event !== 10;
    const report = await machine.report();
    for (const [key, lastStep] of open) {
      if (step - lastStep >= LOOKBACK_STEPS) open.delete(key);
      if (!open.has(key) || !endsSeries(report, key)) continue;
      if (machine.subjects.has(subjectOf(key) ?? '')) throw new Error(`seed ${seed}: ended the live ${key}`);
      open.delete(key);
      ends++;
    }
    for (const key of report.keys()) if (subjectOf(key) && hasValue(report, key)) open.set(key, step);
  }
  return ends;
}

async function simulateSeeds(): Promise<number> {
  let ends = 0;
  for (const seed of [1, 2, 3, 4]) ends += await simulate(seed);
  return ends;
}

test('restarts and failures end no series of a live subject', async () => {
  expect(await simulateSeeds()).toBeGreaterThan(50);
});

test('the simulation finds a failing mount that counts as removed', async () => {
  const spy = vi.spyOn(SourceCompleteness.prototype, 'recordUnmeasured').mockReturnValue(false);
  onTestFinished(() => spy.mockRestore());
  await expect(simulateSeeds()).rejects.toThrow('ended the live filesystem_');
});

test('the simulation finds a source that is complete before its series are admitted', async () => {
  const { markComplete } = Object.getOwnPropertyDescriptors(SourceCompleteness.prototype);
  const choice = vi.spyOn(SourceCompleteness.prototype, 'awaitsChoice').mockReturnValue(false);
  onTestFinished(() => choice.mockRestore());
  const spy = vi.spyOn(SourceCompleteness.prototype, 'markComplete');
  spy.mockImplementation(function (this: SourceCompleteness, report, whole) {
    this.recordChoice(whole);
    markComplete.value?.call(this, report, whole);
  });
  onTestFinished(() => spy.mockRestore());
  await expect(simulateSeeds()).rejects.toThrow('ended the live');
});

test('all series of a subject end with the next reading, unless a text file uses their metric', async () => {
  const machine = new Machine();
  for (let step = 0; step < 8; step++) await machine.report();
  const keys = [...(await machine.report()).keys()];
  const keysOf = (name: string) => keys.filter((key) => subjectOf(key) === name);
  expect(keysOf('a')).toContain('process_group_cpu_ratio{name="job-a"}');
  machine.subjects.delete('a');
  const report = await machine.report();
  expect(keys.filter((key) => endsSeries(report, key))).toEqual(keysOf('a'));
  writeFileSync(join(machine.root, 'text/own.prom'), 'filesystem_inodes{mountpoint="/remote"} 1\n');
  machine.subjects.delete('b');
  const shared = await machine.report();
  const kept = keysOf('b').filter((key) => !endsSeries(shared, key));
  expect(kept).toEqual(keysOf('b').filter((key) => key.startsWith('filesystem_')));
});

test.each([2, 3, 4, 5, 6])('a subject that is gone in reading %i ends at once', async (gone) => {
  const machine = new Machine();
  for (let reading = 1; reading < gone - 1; reading++) await machine.report();
  const before = await machine.report();
  const keys = [...before.keys()].filter((key) => hasValue(before, key));
  machine.subjects.delete('a');
  const report = await machine.report();
  const ended = keys.filter((key) => endsSeries(report, key));
  expect(ended).toEqual(keys.filter((key) => subjectOf(key) === 'a'));
  const sources = new Set(ended.map((key) => SOURCE_BY_METRIC.get(key.split('{')[0] ?? '')));
  expect(sources).toEqual(new Set(['filesystems', 'processes', 'cgroups', 'raid', 'links']));
});
