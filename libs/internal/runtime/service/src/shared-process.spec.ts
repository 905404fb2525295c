import { EventEmitter } from 'node:events';
import { mkdtempSync, openSync, readFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { setTimeout as delay } from 'node:timers/promises';
import { Fault } from '@ringwatch/kernel';
import { expect, test, vi } from 'vitest';
import { z } from 'zod';
import { SharedProcess } from './shared-process.ts';

const schema = z.object({ colour: z.string().default('none') });

/** Lists the apps `a` and `b`. The app `c` is added, but not listed. */
function createProcess(failing?: string) {
  const folder = mkdtempSync(join(tmpdir(), 'ringwatch-shared-'));
  const events: string[] = [];
  const exit = vi.fn<(code: number) => void>();
  const hosted = [
    { app: 'a', args: ['--colour', 'red'], variables: {} },
    { app: 'b', args: [], variables: { RINGWATCH_COLOUR: 'blue' } },
  ].map((app) => ({ ...app, logFd: openSync(join(folder, app.app), 'w') }));
  const shared = new SharedProcess(hosted, { exit });
  for (const name of ['a', 'b', 'c']) {
    shared.add({ name, schema, metrics: { sampleLoop: false } }, async ({ config, lifecycle }) => {
      lifecycle.on('stop-accepting', name, () => void events.push(`${name} stops`));
      lifecycle.on('close', name, () => delay(5).then(() => void events.push(`${name} closed`)));
      await delay(5);
      if (name === failing) throw new Fault('unavailable', 'the port is taken');
      events.push(`${name} started ${config.colour}`);
    });
  }
  return { shared, events, exit, readLog: (app: string) => readFileSync(join(folder, app), 'utf8') };
}

test('apps start in order with their own settings and logs, and stop in reverse order', async () => {
  const { shared, events, exit, readLog } = createProcess();
  await shared.start();
  await Promise.all([shared.stop('SIGTERM'), shared.stop('SIGINT')]);
  expect(events).toEqual(['a started red', 'b started blue', 'b stops', 'b closed', 'a stops', 'a closed']);
  expect(exit.mock.calls).toEqual([[0]]);
  expect(readLog('b')).toContain('"app":"b"');
  expect(readLog('b')).not.toContain('"app":"a"');
});

test.each([
  ['a', ['a stops', 'a closed']],
  ['b', ['a started red', 'b stops', 'b closed', 'a stops', 'a closed']],
])('a failed start of %s stops the process with its exit code', async (failing, expected) => {
  const { shared, events, exit } = createProcess(failing);
  await shared.start();
  await expect.poll(() => exit.mock.calls).toEqual([[69]]);
  expect(events).toEqual(expected);
});

test('an uncaught error is in every log, and ends the process without draining', async () => {
  const { shared, events, exit, readLog } = createProcess();
  const target = new EventEmitter();
  shared.install(target);
  await shared.start();
  target.emit('unhandledRejection', new Error('a planted bug'));
  expect(exit.mock.calls).toEqual([[1]]);
  expect(events).toHaveLength(2);
  for (const app of ['a', 'b']) expect(readLog(app)).toContain('a planted bug');
});
