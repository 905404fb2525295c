import { Fault } from '@ringwatch/kernel';
import { FakeClock, MemoryLogger } from '@ringwatch/kernel/fake';
import { expect, test } from 'vitest';
import { ConnectionLog, START_GRACE_MS } from './connection-log.ts';

function newLog() {
  const clock = new FakeClock();
  const logger = new MemoryLogger();
  const log = new ConnectionLog(logger, clock);
  const levelOf = (code: Fault['code']) => {
    log.logFailure(new Fault(code, 'refused'), {}, 'broker lost');
    return logger.lines.at(-1)?.level;
  };
  return { clock, log, levelOf };
}

test('an unavailable broker causes a warning only after the grace period', async () => {
  const { clock, levelOf } = newLog();
  await clock.advance(START_GRACE_MS - 1);
  expect(levelOf('unavailable')).toBe('info');
  await clock.advance(1);
  expect(levelOf('unavailable')).toBe('warn');
});

test('the first response ends the grace period', () => {
  const { log, levelOf } = newLog();
  log.recordResponse();
  expect(levelOf('unavailable')).toBe('warn');
});

test('rejected credentials cause a warning at once', () => {
  expect(newLog().levelOf('unauthenticated')).toBe('warn');
});
