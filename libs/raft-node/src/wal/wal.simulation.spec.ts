import { Fault, randomBelow } from '@ringwatch/kernel';
import type { LogDisk, LogFile, Wal } from '../index.ts';
import { describe, expect, test } from 'vitest';
import { caseCount, IS_FULL, seedCount } from '../../../../tools/services/seeds.mjs';
import type { SimulatedLogDisk } from './simulated-log-disk.ts';
import { stateOf } from './wal-model.suite.ts';
import { WAL_FOLDER, WalRun, type Tally } from './wal-run.suite.ts';

const SEEDS = seedCount('WAL_SEEDS', { quick: 20, full: 200 });
const LIVES = 8;
/** A group that the random changes never touch. */
const MARKED = 77;

/** Runs the lifetimes of one seed. Returns the first violation, with its seed. */
function runSeed(seed: number, tally: Tally, wrap?: (disk: SimulatedLogDisk) => LogDisk): string | undefined {
  const run = new WalRun(seed, tally, wrap);
  for (let life = 0; life < LIVES; life++) {
    const violation = violationOf(() => run.live());
    if (violation !== undefined) return `seed ${seed}, life ${life}: ${violation.slice(0, 2_000)}`;
  }
  for (const [what, times] of Object.entries(run.simulated.counters))
    tally[what] = (tally[what] ?? 0) + times;
  return undefined;
}

/** Treats an exception, such as a failed open or assertion, as a violation, like lost data. */
function violationOf(live: () => string | undefined): string | undefined {
  try {
    return live();
  } catch (error) {
    return String(error);
  }
}

/** A disk whose syncs do nothing, which models a build without fdatasync. */
function withoutSync(disk: SimulatedLogDisk): LogDisk {
  const muted = (file: LogFile): LogFile => ({
    sizeBytes: () => file.sizeBytes(),
    read: (target, position) => file.read(target, position),
    write: (source, position) => file.write(source, position),
    truncate: (sizeBytes) => file.truncate(sizeBytes),
    sync: (done) => done(),
    close: () => file.close(),
  });
  return {
    makeFolder: () => disk.makeFolder(),
    list: (path) => disk.list(path),
    open: (path, create) => muted(disk.open(path, create)),
    rename: (from, to) => disk.rename(from, to),
    remove: (path) => disk.remove(path),
    syncFolder: (path) => disk.syncFolder(path),
  };
}

/** Returns a run after three lifetimes, with an open log that has nothing staged. */
function settled(seed: number): { run: WalRun; wal: Wal } {
  const run = new WalRun(seed, {});
  for (let life = 0; life < 3; life++) expect(run.live()).toBeUndefined();
  const wal = run.open();
  run.flush(wal);
  return { run, wal };
}

/** Locates the newest frame, the only frame that may be discarded without counting as corruption. */
function lastFrame(disk: SimulatedLogDisk): { path: string; from: number; to: number } {
  const files = disk.paths().map((path) => ({ path, bytes: disk.contentOf(path) }));
  const isActive = ({ path, bytes }: (typeof files)[number]): boolean =>
    !path.includes('spare') && bytes.readUInt32LE(64) === bytes.readUInt32LE(32);
  const { path, bytes } = files.findLast(isActive) as (typeof files)[number];
  let [from, to] = [64, 64];
  while (to + 4 <= bytes.length && bytes.readUInt32LE(to) === bytes.readUInt32LE(32))
    [from, to] = [to, to + bytes.readUInt32LE(to + 8)];
  return { path, from, to };
}

/** Returns the state of the log on the disk, or `reported` if opening it reports corruption. */
function foundIn(run: WalRun): string {
  try {
    const wal = run.open();
    const state = stateOf(wal);
    wal.close();
    return state;
  } catch (error) {
    if (error instanceof Fault && error.code === 'data_loss') return 'reported';
    throw error;
  }
}

describe('write-ahead log on a disk with power loss and sync failures', () => {
  test(`${SEEDS} seeds of ${LIVES} crashes or kills lose nothing acknowledged and invent nothing`, () => {
    const tally: Tally = {};
    for (let seed = 1; seed <= SEEDS; seed++) expect(runSeed(seed, tally)).toBeUndefined();
    const happened = ['append', 'truncate', 'compact', 'receive', 'snapshot', 'remove', 'refused', 'flushes'];
    const around = ['movedBytes', 'segmentsFreed', 'kills', 'crashes', 'tornWrites', 'lostBytes', 'syncs'];
    const failing = ['syncErrors', 'killsAfterFailedSync', 'evictions'];
    const never = [...happened, ...around, ...failing].filter((what) => !((tally[what] ?? 0) > 0));
    expect(never).toEqual([]);
  });

  test('the same check catches a log that does not sync', () => {
    let caught = 0;
    for (let seed = 1; seed <= 20; seed++) {
      const violation = runSeed(seed, {}, withoutSync) ?? '';
      if (/: found |data_loss/.test(violation)) caught++;
    }
    expect(caught).toBeGreaterThanOrEqual(18);
  });

  test('a flipped bit is reported, has no effect, or discards the last frame if it is in that frame', () => {
    const outcomes = { reported: 0, unchanged: 0, voided: 0 };
    for (let seed = 1; seed <= (IS_FULL ? 60 : 30); seed++) {
      const { run, wal } = settled(seed);
      const older = stateOf(wal);
      wal.group(MARKED).setHardState({ term: 9, vote: 1, commit: 0 }, true);
      run.flush(wal);
      const newest = stateOf(wal);
      wal.close();
      const frame = lastFrame(run.simulated);
      const filled = run.simulated.paths().filter((path) => run.simulated.contentOf(path).length > 0);
      for (let flip = 12; flip > 0; flip--) {
        const paths = flip === 1 ? [frame.path] : filled;
        const path = paths[randomBelow(run.random, paths.length)] as string;
        const at =
          flip === 1
            ? frame.from + randomBelow(run.random, frame.to - frame.from)
            : randomBelow(run.random, run.simulated.contentOf(path).length);
        const bit = randomBelow(run.random, 8);
        const isInLast = path === frame.path && at >= frame.from && at < frame.to;
        run.simulated.flipBit(path, at, bit);
        const found = foundIn(run);
        const outcome = found === newest ? 'unchanged' : found === older && isInLast ? 'voided' : found;
        expect([seed, path, at, Object.hasOwn(outcomes, outcome) || outcome]).toEqual([seed, path, at, true]);
        outcomes[outcome as keyof typeof outcomes]++;
        // A discarded frame is removed permanently.
        if (outcome === 'voided') break;
        run.simulated.flipBit(path, at, bit);
      }
    }
    for (const times of Object.values(outcomes)) expect(times).toBeGreaterThan(20);
  });

  test('nothing is acknowledged after a failed sync, and previously acknowledged changes survive', () => {
    for (let seed = 1; seed <= caseCount(60); seed++) {
      const { run, wal } = settled(seed);
      wal.group(MARKED).setHardState({ term: 900, vote: 1, commit: 0 }, true);
      run.flush(wal);
      const acknowledged = stateOf(wal);
      run.simulated.failSyncs(1);
      let completions = 0;
      for (const term of [901, 902, 903]) {
        wal.group(MARKED).setHardState({ term, vote: 1, commit: 0 }, true);
        wal.flush((fault) => {
          completions++;
          expect(fault).toMatchObject({ code: 'data_loss', reason: 'log_broken' });
        });
        run.endSyncs();
      }
      run.simulated.crash();
      // The frame that failed to sync may have reached the disk nevertheless.
      const possible = [acknowledged, acknowledged.replace('"term":900', '"term":901')];
      expect([seed, completions, possible.includes(stateOf(run.open()))]).toEqual([seed, 3, true]);
    }
  });

  test('changes acknowledged after a restart on pages that failed to sync survive a power loss', () => {
    let accepted = 0;
    for (let seed = 1; seed <= 40; seed++) {
      const { run, wal } = settled(seed);
      run.simulated.failSyncs(1);
      wal.group(MARKED).setHardState({ term: 900, vote: 1, commit: 0 }, true);
      wal.flush((fault) => expect(fault).toMatchObject({ reason: 'log_broken' }));
      run.endSyncs();
      run.simulated.restart();
      const again = run.open();
      // The term is absent if the failed sync was that of the next segment.
      if (again.group(MARKED).hardState.term === 900) accepted++;
      for (const term of [901, 902]) {
        again.group(MARKED).setHardState({ term, vote: 1, commit: 0 }, true);
        run.flush(again);
      }
      run.simulated.crash();
      expect([seed, run.open().group(MARKED).hardState.term]).toEqual([seed, 902]);
    }
    expect(accepted).toBeGreaterThan(30);
  });

  test('opening a log writes nothing to it', () => {
    for (let seed = 1; seed <= caseCount(40); seed++) {
      const run = new WalRun(seed, {});
      for (let life = 0; life < 3; life++) expect(run.live()).toBeUndefined();
      const before = run.simulated.paths().map((path) => [path, run.simulated.contentOf(path)]);
      run.open().close();
      const after = run.simulated.paths().map((path) => [path, run.simulated.contentOf(path)]);
      expect([seed, after]).toEqual([seed, before]);
    }
  });

  test('a partly prepared spare file has no effect, whatever it contains', () => {
    for (let seed = 1; seed <= 10; seed++) {
      const { run, wal } = settled(seed);
      const state = stateOf(wal);
      wal.close();
      const file = run.simulated.open(`${WAL_FOLDER}/spare-000000000999.wal`, true);
      file.write(Buffer.alloc(1 + randomBelow(run.random, 20_000), 0xab), 0);
      const again = run.open();
      expect([seed, stateOf(again)]).toEqual([seed, state]);
      for (let turn = 0; turn < 200; turn++) {
        again.group(MARKED).setHardState({ term: turn, vote: 1, commit: 0 }, true);
        run.flush(again);
      }
      again.close();
      expect([seed, run.open().group(MARKED).hardState.term]).toEqual([seed, 199]);
    }
  });
});
