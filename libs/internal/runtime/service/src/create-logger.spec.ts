import { execFileSync } from 'node:child_process';
import { closeSync, constants, mkdtempSync, openSync, read, readFileSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { promisify } from 'node:util';
import { isLoopback } from '@ringwatch/kernel';
import { afterEach, beforeEach, expect, test } from 'vitest';
import { createLogger, LOG_BUFFER_BYTES_MAX } from './create-logger.ts';

let folder: string;
beforeEach(() => void (folder = mkdtempSync(join(tmpdir(), 'ringwatch-log-'))));
afterEach(() => rmSync(folder, { recursive: true }));

/** Returns the output. The descriptor is closed only after all writes have finished. */
async function written(
  write: (logger: ReturnType<typeof createLogger>) => void,
  level = 'info',
): Promise<Record<string, unknown>[]> {
  const path = join(folder, 'log');
  const fd = openSync(path, 'w');
  const logger = createLogger({ name: 'broker', level, fd });
  write(logger);
  await logger.flush();
  closeSync(fd);
  const lines = readFileSync(path, 'utf8')
    .split('\n')
    .filter((line) => line !== '');
  return lines.map((line) => JSON.parse(line) as Record<string, unknown>);
}

test('a line is JSON with app, level by name, ISO time, fields and message', async () => {
  const [line] = await written((logger) => logger.info({ port: 1 }, 'listening'));
  expect(line).toMatchObject({ app: 'broker', level: 'info', port: 1, msg: 'listening' });
  expect(new Date(String(line?.['time'])).getTime()).toBeGreaterThan(0);
});

test('after flushSync, a line is written before the call returns', () => {
  const path = join(folder, 'log');
  const fd = openSync(path, 'w');
  const logger = createLogger({ name: 'broker', fd });
  logger.flushSync();
  for (let i = 0; i < 3; i++) logger.error({ i }, 'last words');
  expect(readFileSync(path, 'utf8').match(/last words/g)).toHaveLength(3);
  closeSync(fd);
});

test('a flush writes every line, in order', async () => {
  const path = join(folder, 'log');
  const fd = openSync(path, 'w');
  const logger = createLogger({ name: 'broker', fd });
  for (let i = 0; i < 2_000; i++) logger.info({ i }, 'line');
  await logger.flush();
  await logger.flush();
  const numbers = readFileSync(path, 'utf8')
    .split('\n')
    .filter((line) => line !== '');
  expect(numbers.map((line) => (JSON.parse(line) as { i: number }).i)).toEqual(
    Array.from({ length: 2_000 }, (_, i) => i),
  );
  closeSync(fd);
});

test('a stalled reader costs at most the buffer, and the number of dropped lines is logged', async () => {
  const path = join(folder, 'pipe');
  execFileSync('mkfifo', [path]);
  const fd = openSync(path, constants.O_RDWR);
  const logger = createLogger({ name: 'broker', fd });
  const text = 'x'.repeat(256 * 1024);
  for (let i = 0; i < 20; i++) logger.info({ i, text }, 'line');
  let [bytes, end] = [0, ''];
  while (!end.includes('log lines dropped')) {
    const { bytesRead, buffer } = await promisify(read)(fd, { buffer: Buffer.alloc(text.length) });
    bytes += bytesRead;
    end = (end + buffer.toString('latin1', 0, bytesRead)).slice(-1_000);
  }
  closeSync(fd);
  expect(bytes).toBeLessThan(LOG_BUFFER_BYTES_MAX + 2 * text.length);
});

test('secrets are redacted up to two levels deep', async () => {
  const [line] = await written((logger) =>
    logger.info({ token: 'hunter2', a: { b: { password: 'hunter2' } } }, 'x'),
  );
  expect(JSON.stringify(line)).not.toContain('hunter2');
});

test('errors keep their message and stack, children their bindings', async () => {
  const [line] = await written((logger) =>
    logger.child({ part: 'wal' }).error({ error: new Error('disk') }, 'failed'),
  );
  expect(line).toMatchObject({
    part: 'wal',
    error: { message: 'disk', stack: expect.stringContaining('Error: disk') as string },
  });
});

test('nothing below the level is written', async () => {
  expect(await written((logger) => logger.info({}, 'x'), 'warn')).toEqual([]);
});

test.each([
  ['127.0.0.1', true],
  ['127.8.0.1', true],
  ['::1', true],
  ['localhost', true],
  ['0.0.0.0', false],
  ['::', false],
  ['10.0.0.1', false],
  ['example.org', false],
])('%s is loopback: %s', (host, expected) => {
  expect(isLoopback(host)).toBe(expected);
});

test('a synchronous flush writes the buffered lines, and returns if the output fails', async () => {
  const logThree = (logger: ReturnType<typeof createLogger>): void => {
    for (const n of [1, 2, 3]) logger.info({ n }, 'line');
    logger.flushSync();
  };
  const path = join(folder, 'crash');
  const descriptors = [openSync(path, 'a'), openSync('/dev/full', 'w')];
  const loggers = descriptors.map((fd) => createLogger({ name: 'agent', fd }));
  loggers.forEach(logThree);
  expect(readFileSync(path, 'utf8')).toContain('"n":3');
  await Promise.all(loggers.map((logger) => logger.flush()));
  descriptors.forEach((fd) => closeSync(fd));
});
