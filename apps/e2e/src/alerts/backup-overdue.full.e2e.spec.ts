import { mkdtempSync, readFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterEach, expect, test } from 'vitest';
import { DAY_MS } from '../ageing/fleet-model.ts';
import { setClock } from '../storage/aged-cluster.ts';
import { BackupSystem } from '../storage/backup-system.ts';

const WAIT = { timeout: 120_000, interval: 1_000 };
const UNIT = readFileSync(
  new URL('../../../../docker/systemd/ringwatch-backup.service', import.meta.url),
  'utf8',
);

afterEach(() => BackupSystem.destroyAll());

/** The arguments of the unit's command, with its default variables. */
function readUnitCommand(destination: string): string[] {
  const command = /^ExecStart=\S+ ringwatch (.*)/m.exec(UNIT)?.[1] ?? '';
  const valueOf = (name: string): string =>
    name === 'BACKUP_DESTINATION' ? destination : (new RegExp(`${name}=(\\S+)`).exec(UNIT)?.[1] ?? '');
  return command.split(' ').map((word) => word.replace(/\$\{(\w+)\}/, (_, name: string) => valueOf(name)));
}

test(
  'an alert fires when the backups of the systemd unit stop or never succeed, also after a restart',
  { timeout: 600_000 },
  async () => {
    const system = await BackupSystem.start({ store: 'embedded', partitions: 1 });
    const folder = mkdtempSync(join(tmpdir(), 'ringwatch-backups-'));
    const scheduled = readUnitCommand(join(folder, 'scheduled'));
    const broken = '/dev/null/backups';
    const countAlerts = () => system.evaluate('count(ALERTS{alertname="RingwatchBackupOverdue"})');
    await system.run('store', 'backup', '--incremental', join(folder, 'unscheduled'));
    await system.run(...scheduled);
    expect(await system.attempt(...readUnitCommand(broken))).toMatchObject({ code: 1 });

    setClock(Date.now() + 2 * DAY_MS);
    await system.restartBrokers();
    await expect.poll(countAlerts, WAIT).toBe(2);
    await system.run(...scheduled);
    await system.attempt(...readUnitCommand(broken));
    await expect.poll(countAlerts, WAIT).toBe(1);
    await system.run('store', 'backups', 'unschedule', broken);
    await expect.poll(countAlerts, WAIT).toBeUndefined();
  },
);
