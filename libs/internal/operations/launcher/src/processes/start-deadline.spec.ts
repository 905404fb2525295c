import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterEach, expect, onTestFinished, test, vi } from 'vitest';
import { startApp } from './app-process.ts';
import { StartDeadline } from './start-deadline.ts';

afterEach(() => void vi.useRealTimers());

test('the deadline expires only after it was not renewed for the whole timeout', async () => {
  vi.useFakeTimers();
  const deadline = new StartDeadline(20_000);
  let isOver = false;
  void deadline.expired.then(() => (isOver = true));
  for (let i = 0; i < 60; i++) {
    await vi.advanceTimersByTimeAsync(2_000);
    deadline.renew();
  }
  await vi.advanceTimersByTimeAsync(19_999);
  expect(isOver).toBe(false);
  await vi.advanceTimersByTimeAsync(1);
  expect(isOver).toBe(true);
});

test('each progress line of a broker that replays its log is reported', async () => {
  const root = mkdtempSync(join(tmpdir(), 'ringwatch-launch-'));
  onTestFinished(() => rmSync(root, { recursive: true }));
  const main = join(root, 'main.js');
  const lines = ['reading the log', 'reading the log', 'listening'].map((msg) =>
    JSON.stringify({ level: 'info', msg }),
  );
  writeFileSync(main, lines.map((line) => `console.log('${line}');`).join('\n'));
  const onReading = vi.fn<() => void>();
  const { listening, ended } = startApp({
    name: 'broker',
    data: root,
    command: [process.execPath, main],
    env: process.env,
    onReading,
    onLocked: () => undefined,
    onRedisRequired: () => undefined,
    onRedisOwned: () => undefined,
  });
  expect(await listening).toBe(true);
  expect(onReading).toHaveBeenCalledTimes(2);
  await ended;
});
