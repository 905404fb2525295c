// @module-tag redis
// @module-tag consul
// @module-tag seaweedfs
/** Three brokers on Redis, Consul and S3 are deleted, and restored with the commands of the manual. */
import { once } from 'node:events';
import { readFileSync } from 'node:fs';
import { createServer } from 'node:http';
import type { AddressInfo } from 'node:net';
import { dirname } from 'node:path';
import { text } from 'node:stream/consumers';
import { stopAll } from '@ringwatch/testing';
import { afterEach, expect, onTestFinished, test, vi } from 'vitest';
import { freePort, type SeaweedFs } from '../../../../tools/services/index.mjs';
import { FleetFeed } from '../ageing/fleet-feed.ts';
import { DAY_MS, FleetModel, floorTo, HOUR_MS } from '../ageing/fleet-model.ts';
import { request } from '../json-request.ts';
import { scrape } from '../scrape.ts';
import { SHORT_LOG } from './aged-cluster.ts';
import { BackupSystem, type BackupResult } from './backup-system.ts';
import { PARTITIONS, routeToBucket, sealHistory, startS3, WAIT } from './drill-steps.ts';

const MANUAL = readFileSync(
  new URL('../../../../docs/operations/backup-and-restore.md', import.meta.url),
  'utf8',
);

afterEach(async () => {
  await BackupSystem.destroyAll();
  await stopAll();
});

function runFromManual<T>(system: BackupSystem, command: string): Promise<T> {
  expect(MANUAL).toContain(`\nnpx ringwatch ${command}\n`);
  return system.run<T>(...command.split(' '));
}

/** Starts brokers that evaluate rules. `notified` returns all notifications so far. */
async function startSystem(history: SeaweedFs) {
  const bodies: string[] = [];
  const webhook = createServer((message, response) => {
    void text(message)
      .then((body) => bodies.push(body))
      .finally(() => response.end());
  });
  await once(webhook.listen(0, '127.0.0.1'), 'listening');
  onTestFinished(() => void webhook.close());
  const flags = [
    ...SHORT_LOG,
    '--evaluate-rules',
    `--credentials-dir=${dirname(history.credentialsFile)}`,
    `--webhook-url=http://127.0.0.1:${(webhook.address() as AddressInfo).port}/`,
  ];
  const system = await BackupSystem.start({ store: 'redis', brokers: 3, partitions: PARTITIONS, flags });
  return { system, notified: () => bodies.join('\n') };
}

test(
  'a deleted cluster is restored with its history bucket, and without it',
  { timeout: 1_500_000 },
  async () => {
    const port = await freePort();
    const [history, backups] = await Promise.all([startS3(port), startS3()]);
    await backups.createBucket('backups');
    vi.stubEnv('RINGWATCH_S3_ENDPOINT', backups.url);
    vi.stubEnv('RINGWATCH_S3_CREDENTIALS_FILE', backups.credentialsFile);
    const nowMs = Date.now();
    const endMs = floorTo(nowMs - 3 * HOUR_MS, DAY_MS);
    const range = { startMs: endMs - 4 * DAY_MS, endMs };
    const model = new FleetModel({ startMs: range.startMs, hosts: 3, gauges: 4 });
    const feed = new FleetFeed(model);

    const { system: original } = await startSystem(history);
    await routeToBucket(original, history);
    await original.addSetup();
    const backUp = () =>
      runFromManual<BackupResult>(original, 'store backup --incremental s3://backups/production');
    await original.load(feed, endMs - DAY_MS);
    await sealHistory(original);
    const first = await backUp();
    await original.load(feed, endMs);
    await sealHistory(original);
    const recent = { hostId: 'laptop', timestamp: nowMs / 1_000, metrics: { recent: 7 } };
    await request(`${original.first.http}/api/v1/reports`, 'POST', recent);
    const second = await backUp();
    console.log({ first, second });
    expect.soft(second.copiedBytes / (first.bytes / 3)).toBeGreaterThan(0.8);
    expect.soft(second.copiedBytes / (first.bytes / 3)).toBeLessThan(1.4);
    await original.run('store', 'backups', 'prune', 's3://backups/production', '--keep=1');
    await original.run('store', 'backups', 'verify', 's3://backups/production');
    await original.check(model, range);
    const setup = await original.readSetup();
    expect(setup).toMatchObject({ rules: { length: 2 }, dashboards: { length: 1 }, silences: { length: 1 } });
    await original.destroy();

    const restore = async (server: SeaweedFs, command: string) => {
      const { system, notified } = await startSystem(server);
      const { blocks } = await runFromManual<{ blocks: Record<'copied' | 'present', number> }>(
        system,
        command,
      );
      console.log(command, blocks);
      expect(await system.check(model, range)).toBeGreaterThan(100_000);
      expect(await system.evaluate('recent', nowMs)).toBe(7);
      expect(await system.readSetup()).toEqual(setup);
      await expect.poll(notified, WAIT).toContain('Audible');
      expect(notified()).not.toContain('Muted');
      for (const { http } of system.cluster.brokers)
        await expect.poll(() => scrape(http, 'ringwatch_bucket_unadopted_folders'), WAIT).toEqual([0]);
      expect(await system.run('store', 'adopt', 'history')).toMatchObject({ blocks: 0 });
      expect(await system.attempt('store', 'release', 'history', '--yes')).toMatchObject({ code: 1 });
      await server.stop();
      const partial = await system.attempt('store', 'backup', '--incremental', `s3://backups/${server.pid}`);
      expect.soft(partial).toMatchObject({ code: 1, result: { silences: 1 } });
      await system.destroy();
      return blocks;
    };
    const adopted = await restore(history, 'store restore s3://backups/production --adopt');
    expect(adopted.present).toBeGreaterThan(second.blocks / 2);
    const copied = await restore(await startS3(port), 'store restore s3://backups/production');
    expect(copied.copied).toBeGreaterThan(second.blocks / 2);
  },
);
