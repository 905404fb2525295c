import { mkdtempSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { expect, onTestFinished, test, vi } from 'vitest';
import { Supervisor } from './supervisor.ts';

test('a slow start is not called a replay, and a removed broker is not a failure', async () => {
  const printed: string[] = [];
  for (const method of ['log', 'error'] as const)
    vi.spyOn(console, method).mockImplementation((line: string) => void printed.push(line));
  onTestFinished(() => void vi.restoreAllMocks());
  const lines = [{ msg: 'reading the log' }, { msg: 'listening' }, { reason: 'forgotten_member' }];
  const output = lines.map((line) => JSON.stringify({ level: 'info', ...line })).join('\n');
  const data = mkdtempSync(join(tmpdir(), 'ringwatch-supervisor-'));
  const plan = [{ app: 'broker', name: 'broker-2', args: [], env: process.env }] as const;
  await new Supervisor(plan, data, () => ['echo', output]).started();
  await expect
    .poll(() => printed)
    .toEqual([
      'ringwatch: the brokers are still starting …',
      'ringwatch: broker-2 has left the cluster and stopped',
    ]);
});
