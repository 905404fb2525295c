import { mkdtempSync, readFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { expect, onTestFinished, test, vi } from 'vitest';
import { Supervisor } from './supervisor.ts';

test('a slow start is not called a replay, and a removed broker is not a failure', async () => {
  const printed: string[] = [];
  // Standard output is reserved for the JSON of --json.
  vi.spyOn(console, 'error').mockImplementation((line: string) => void printed.push(line));
  onTestFinished(() => void vi.restoreAllMocks());
  const lines = [{ msg: 'reading the log' }, { msg: 'listening' }, { reason: 'forgotten_member' }];
  const output = lines.map((line) => JSON.stringify({ level: 'info', ...line })).join('\n');
  const data = mkdtempSync(join(tmpdir(), 'ringwatch-supervisor-'));
  const plan = [{ app: 'broker', name: 'broker-2', args: [], variables: {} }] as const;
  await new Supervisor(plan, data, () => ['echo', output], process.env).started();
  await expect
    .poll(() => printed)
    .toEqual([
      'ringwatch: the brokers are still starting …',
      'ringwatch: broker-2 has left the cluster and stopped',
    ]);
});

test('the brokers stop together, after the apps that started later', async () => {
  const exit = vi.spyOn(process, 'exit').mockReturnValue(undefined as never);
  onTestFinished(() => exit.mockRestore());
  const data = mkdtempSync(join(tmpdir(), 'ringwatch-supervisor-'));
  const events = join(data, 'events');
  // A broker exits only after both brokers have received the signal.
  const script = `
    stop() {
      echo "$0 signalled" >> "$1"
      while [ "$0" = broker ] && [ "$(grep -c 'broker signalled' "$1")" -lt 2 ]; do sleep 0.05; done
      echo "$0 exited" >> "$1"
      exit
    }
    trap 'stop "$1"' TERM
    echo '{"level":"info","msg":"listening"}'
    while true; do sleep 0.05; done`;
  const apps = ['config-sync', 'broker', 'broker', 'agent'] as const;
  const plan = apps.map((app, i) => ({ app, name: `${app}-${i}`, args: [], variables: {} }));
  const supervisor = new Supervisor(plan, data, ({ app }) => ['sh', '-c', script, app, events], process.env);
  await supervisor.started();
  await supervisor.stop(0);
  expect(readFileSync(events, 'utf8').trimEnd().split('\n')).toEqual([
    'agent signalled',
    'agent exited',
    'broker signalled',
    'broker signalled',
    'broker exited',
    'broker exited',
    'config-sync signalled',
    'config-sync exited',
  ]);
});
