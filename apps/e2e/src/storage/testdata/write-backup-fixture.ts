/** Writes the archive of backup-fixture.ts with the built apps. A new format version gets a new archive. */
import { execFileSync } from 'node:child_process';
import { mkdtempSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { FleetFeed } from '../../ageing/fleet-feed.ts';
import { measureSteadyStore, measureStore } from '../../ageing/store-usage.ts';
import { request } from '../../json-request.ts';
import { turnOffSelfReports } from '../../system.ts';
import { until } from '../../until.ts';
import { shiftedClockEnv } from '../../upgrade/fixture.ts';
import { ARCHIVE, HISTORY, MODEL, TAKEN_MS } from '../backup-fixture.ts';
import { BackupSystem } from '../backup-system.ts';

turnOffSelfReports();
Object.assign(process.env, shiftedClockEnv(TAKEN_MS));
const system = await BackupSystem.start({ store: 'embedded', partitions: 2 });
try {
  const report = {
    timestamp: HISTORY.startMs / 1_000 + 30,
    labels: { rack: 'r7' },
    metrics: { kept: 1, secret: 2 },
  };
  for (const hostId of ['gone', 'idle'])
    await request(`${system.first.http}/api/v1/reports`, 'POST', { ...report, hostId });
  await system.load(new FleetFeed(MODEL), HISTORY.endMs);
  await system.restartBrokers();
  await until('hourly blocks', async () => measureStore(system.cluster.folderOf(0)).hourlyBytes > 0);
  await measureSteadyStore(system.cluster.folderOf(0));
  await system.addSetup();
  await system.run('series', 'delete', 'secret', '--yes');
  await system.run('forget-host', 'gone');
  const folder = mkdtempSync(join(tmpdir(), 'ringwatch-incremental-'));
  console.log(await system.run('store', 'backup', '--incremental', folder));
  execFileSync('tar', ['-czf', ARCHIVE, '--owner=0', '--group=0', '-C', folder, '.']);
} finally {
  await system.destroy();
}
