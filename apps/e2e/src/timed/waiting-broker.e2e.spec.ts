import { mkdtempSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { ChildApp } from '@ringwatch/testing';
import { expect, test } from 'vitest';
import { freePortBase } from '../launcher.ts';
import { appMain } from '../system.ts';

test('a broker reports that it is waiting for its peers', async () => {
  const port = await freePortBase();
  const listeners = ['http', 'grpc', 'cluster', 'raft'].flatMap((name, i) => [
    `--${name}-port`,
    `${port + i}`,
  ]);
  const args = [
    ...listeners,
    '--peers',
    '127.0.0.1:1',
    '--data-dir',
    mkdtempSync(join(tmpdir(), 'ringwatch-')),
  ];
  const start = ChildApp.start({ main: appMain('broker'), args, startTimeoutMs: 5_000 });
  const ask = async (path: string): Promise<string> => {
    const answer = await fetch(`http://127.0.0.1:${port}${path}`).catch(() => undefined);
    return `${answer?.status} ${await answer?.text()}`;
  };
  await expect.poll(() => ask('/readyz'), { timeout: 4_500 }).toMatch(/^503 .*waiting for the other brokers/);
  expect(await ask('/livez')).toMatch(/^200/);
  await expect(start).rejects.toThrow('did not start (late)');
});
