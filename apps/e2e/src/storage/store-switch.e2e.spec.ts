// @module-tag redis
import { rmSync } from 'node:fs';
import { join } from 'node:path';
import { expect, onTestFinished, test } from 'vitest';
import { startRedis } from '../../../../tools/services/index.mjs';
import { BROKER_FLAGS, createFolder, Program, runCli, startServer } from '../program.suite.ts';
import { required } from '../required-server.ts';

const FLAGS = [...BROKER_FLAGS, '--data-dir', 'data', '--partitions', '1'];

test('a broker that has run with Redis refuses to start without it, and keeps its history', async () => {
  const redis = await required(startRedis());
  onTestFinished(() => redis.stop());
  const folder = createFolder();
  const withRedis = [...FLAGS, '--redis-url', redis.url, '--drain-ms', '100'];
  const embedded = await startServer('broker', FLAGS, folder);
  const report = { hostId: 'web-1', timestamp: Math.floor(Date.now() / 1_000), metrics: { load1: 7 } };
  const stored = await fetch(`${embedded.http}/api/v1/reports`, {
    method: 'POST',
    headers: { 'content-type': 'application/json' },
    body: JSON.stringify(report),
  });
  expect(stored.ok).toBe(true);
  await embedded.program.stop();

  const switching = await startServer('broker', withRedis, folder);
  await switching.program.waitFor(/writing to both stores/);
  await switching.program.stop();
  await redis.stop();

  const expectRefusal = async (): Promise<void> => {
    const refused = Program.start('broker', FLAGS, folder);
    expect(await refused.ended).toBe(69);
    expect(refused.stdout).not.toContain('"msg":"listening"');
    expect(refused.stdout).toContain('set --redis-url');
    expect(refused.stdout).toContain('the embedded store has all history');
  };
  await expectRefusal();
  // A stored folder may lack the record of its store.
  rmSync(join(folder, 'data/store.json'));
  await expectRefusal();

  const restarted = await startServer('broker', withRedis, folder);
  const broker = ['--broker', restarted.http];
  const exported = await runCli([...broker, 'store', 'export', '-', '--format', 'ndjson'], folder);
  expect(exported.stdout).toContain('"load1":7');
  const backup = await runCli([...broker, 'store', 'backup', 'backup', '--no-configuration'], folder);
  expect(backup.status).toBe(0);
});
