// @module-tag strace
import { readFileSync } from 'node:fs';
import { constants } from 'node:os';
import { join } from 'node:path';
import { ChildApp, stopAll } from '@ringwatch/testing';
import { afterEach, expect, test } from 'vitest';
import { appMain, ensureProgram } from '../system.ts';
import { failing, type DiskCall } from './failing-disk.ts';
import { flags, load, newFolder } from './loaded-broker.ts';
import { ReportHistory } from './report-history.ts';

afterEach(stopAll);

const NATIVE_CRASHES = (['SIGABRT', 'SIGBUS', 'SIGSEGV'] as const).map(
  (name) => 128 + constants.signals[name],
);
const STORE_FAILURE = /(Input\/output error|MDB_PANIC|did not finish within).*log or store has failed/s;

/** The largest call number that strace accepts. */
const NEVER = 65_535;
/** The number of calls while a broker starts varies a little. */
const LATER_CALLS = 4;

/** Flushes to the store every second instead of every ten minutes. */
const packing = (folder: string): string[] => flags(folder, '--history-window-seconds', '1');

test('nothing is acknowledged after a failed sync, and the broker exits', async () => {
  await ensureProgram('strace');
  const folder = newFolder();
  // Only the log's disk fails. Calls are counted per thread, so the exact moment differs from run to run.
  const segment = join(folder, 'raft', 'wal', '000000000001.wal');
  const under = failing('fdatasync', [segment], 20, join(folder, 'trace'));
  const broker = await ChildApp.start({ main: appMain('broker'), args: flags(folder), under });
  const history = await load(broker, () => broker.ended);
  expect(await broker.ended).toBe(137);
  expect(readFileSync(join(folder, 'trace'), 'utf8')).toContain('EIO');
  const again = await ChildApp.start({ main: appMain('broker'), args: flags(folder) });
  const { checked, missing } = await history.check(again.grpc);
  expect(checked).toBeGreaterThan(0);
  expect(missing).toBe(0);
});

/** Counts the calls with which a broker creates its store. */
async function countOpeningCalls(call: DiskCall): Promise<number> {
  const folder = newFolder();
  const trace = join(folder, 'trace');
  const under = failing(call, [join(folder, 'store', 'data.mdb')], NEVER, trace);
  const broker = await ChildApp.start({ main: appMain('broker'), args: packing(folder), under });
  await broker.kill();
  return readFileSync(trace, 'utf8').split(`${call}(`).length - 1;
}

test.each(['pwrite64', 'fdatasync'] as const)(
  'a broker exits on EIO from its store in %s, and restarts with every report',
  async (call) => {
    await ensureProgram('strace');
    const from = (await countOpeningCalls(call)) + LATER_CALLS;
    const folder = newFolder();
    const file = join(folder, 'store', 'data.mdb');
    const under = failing(call, [file], from, join(folder, 'trace'));
    const broker = await ChildApp.start({ main: appMain('broker'), args: packing(folder), under });
    const history = await load(broker, () => broker.ended);
    const code = await broker.ended;
    expect(readFileSync(join(folder, 'trace'), 'utf8')).toContain('EIO');
    // A failed write corrupts lmdb's heap, so the process may crash or hang before the error is reported.
    const isCrash = NATIVE_CRASHES.includes(code);
    const isReported = code === 137 && STORE_FAILURE.test(broker.lines.join('\n'));
    expect(isCrash || isReported, `exit code ${code}:\n${broker.lines.slice(1).join('\n')}`).toBe(true);
    const again = await ChildApp.start({ main: appMain('broker'), args: flags(folder) });
    const { checked, missing } = await history.check(again.grpc);
    expect(checked).toBeGreaterThan(0);
    expect(missing).toBe(0);
  },
);

test('a log far above a lowered limit is trimmed, and accepts reports again', async () => {
  const folder = newFolder();
  const limited = (mib: number) => flags(folder, '--log-bytes-max', String(mib * 1024 * 1024));
  const history = new ReportHistory();
  const before = await ChildApp.start({ main: appMain('broker'), args: limited(256) });
  const filling = history.send(before);
  await filling.more(220_000);
  await before.stop();
  await filling.end();
  const broker = await ChildApp.start({ main: appMain('broker'), args: limited(16) });
  const load = history.send(broker);
  await load.more(10_000);
  await load.end();
  expect(load.batches).toBeGreaterThanOrEqual(100);
});
