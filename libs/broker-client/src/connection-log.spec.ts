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
  return { clock, log, logger, levelOf };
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
  log.recordResponse('a', 'broker connected');
  expect(levelOf('unavailable')).toBe('warn');
});

test('rejected credentials cause a warning at once', () => {
  expect(newLog().levelOf('unauthenticated')).toBe('warn');
});

test('each outage logs each cause once, and its recovery', () => {
  const { log, logger } = newLog();
  log.recordResponse('a', 'connected');
  for (let outage = 0; outage < 2; outage++) {
    for (const detail of ['10.0.0.1 refused', '10.0.0.2 refused', 'certificate expired', '10.0.0.1 refused'])
      log.logFailure(new Fault('unavailable', detail), {}, 'lost');
    log.recordResponse('a', 'connected');
    log.recordResponse('a', 'connected');
  }
  const messages = logger.lines.filter(({ level }) => level !== 'debug').map(({ message }) => message);
  expect(messages).toEqual(['lost', 'lost', 'connected', 'lost', 'lost', 'connected']);
});
