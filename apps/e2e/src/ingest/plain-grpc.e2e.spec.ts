import { execFileSync } from 'node:child_process';
import { mkdtempSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { ChildApp, stopAll } from '@ringwatch/testing';
import { afterAll, expect, test } from 'vitest';
import { appMain, ROOT } from '../system.ts';

afterAll(stopAll);

test('a program that knows only the .proto files sends, queries and subscribes', async () => {
  const folder = mkdtempSync(join(tmpdir(), 'ringwatch-plain-grpc-'));
  const args = ['--http-port', '0', '--grpc-port', '0', '--data-dir', folder];
  const broker = await ChildApp.start({ main: appMain('broker'), args });
  const example = join(ROOT, 'libs/contracts/example.mjs');
  const output = execFileSync('node', [example, broker.grpc], { encoding: 'utf8', timeout: 30_000 });
  expect(output.trim().split('\n')).toEqual([
    'accepted 1',
    'stored {"load1":0.5,"memory_available":4000000000}',
    'live {"load1":0.75,"memory_available":3000000000}',
  ]);
});
