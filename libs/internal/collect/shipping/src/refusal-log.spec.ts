import { describe, expect, test } from 'vitest';
import { Fault } from '@ringwatch/kernel';
import { FakeClock, MemoryLogger, settle } from '@ringwatch/kernel/fake';
import { packValues, schemaOf, type Report } from '@ringwatch/metrics';
import { RefusalLog } from './refusal-log.ts';

const reportOf = (timestamp: number, hostId = 'web-1', intervalMs = 1_000): Report => ({
  hostId,
  timestamp,
  intervalMs,
  labels: { rack: 'r1' },
  schema: schemaOf(['load1']),
  values: packValues([1]),
  late: false,
});
const conflict = new Fault('already_exists', 'another report is stored', { reason: 'conflict' });
const tooOld = new Fault('out_of_range', 'too old', { reason: 'timestamp_too_old' });

describe('two machines under one host id', () => {
  test('degrade readiness and log one line a minute with the labels of the other machine', async () => {
    const [clock, logger] = [new FakeClock(), new MemoryLogger()];
    const log = new RefusalLog(clock, logger, async () => ({ rack: 'r9', os: 'linux' }));
    for (let i = 0; i < 300; i++) {
      log.note(conflict, [reportOf(i)]);
      await clock.advance(1_000);
    }
    expect(log.check()).toEqual({
      state: 'degraded',
      detail: 'another machine reports as web-1 too, labelled rack=r9 os=linux',
    });
    const told = logger.lines.filter(({ message }) => message.startsWith('another machine'));
    expect(told).toHaveLength(5);
    expect(told[1]).toMatchObject({ fields: { reports: 60, hostId: 'web-1', other: { rack: 'r9' } } });
    expect(logger.lines).toHaveLength(6);
    await clock.advance(61_000);
    expect(log.check()).toEqual({ state: 'ok' });
  });

  test('that measure every ten minutes are noticed too', async () => {
    const clock = new FakeClock();
    const log = new RefusalLog(clock, new MemoryLogger());
    for (let i = 0; i < 3; i++) {
      log.note(conflict, [reportOf(i * 600, 'web-1', 600_000)]);
      await clock.advance(600_000);
    }
    expect(log.check()).toMatchObject({ state: 'degraded', detail: 'another machine reports as web-1 too' });
  });

  test('are reported even if no broker returns the labels of the other machine', async () => {
    const logger = new MemoryLogger();
    const log = new RefusalLog(new FakeClock(), logger, () => Promise.reject(new Fault('unavailable', 'x')));
    log.note(conflict, [reportOf(1), reportOf(2), reportOf(3)]);
    await settle();
    expect(logger.lines.at(-1)).toMatchObject({ fields: { reports: 2, other: 'unknown' } });
  });
});

test('a single conflict per host, as after a quick restart, does not count as a shared host id', () => {
  const log = new RefusalLog(new FakeClock(), new MemoryLogger());
  log.note(conflict, [reportOf(1, 'web-1'), reportOf(1, 'demo-1'), reportOf(1, 'demo-2')]);
  log.note(conflict, [reportOf(1, 'web-1')]);
  expect(log.check()).toEqual({ state: 'ok' });
});

test('other refusals are logged at once and then once a minute, per reason', async () => {
  const [clock, logger] = [new FakeClock(), new MemoryLogger()];
  const log = new RefusalLog(clock, logger);
  for (let i = 0; i < 121; i++) {
    log.note(tooOld, [reportOf(i), reportOf(i, 'demo-1')]);
    await clock.advance(1_000);
  }
  log.note(conflict, [reportOf(1)]);
  expect(logger.lines.map(({ fields }) => fields)).toMatchObject([
    { reason: 'timestamp_too_old', reports: 2 },
    { reason: 'timestamp_too_old', reports: 120 },
    { reason: 'timestamp_too_old', reports: 120 },
    { reason: 'conflict', reports: 1 },
  ]);
});
