/** A broker rebuilds the past of a host whose history has not passed through its log. */
import { mkdtempDisposableSync, readFileSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { stopAll } from '@ringwatch/testing';
import { afterEach, expect, test } from 'vitest';
import { BackupSystem } from './backup-system.ts';

const HOUR_MS = 3_600_000;
const END_MS = (Math.floor(Date.now() / HOUR_MS) - 3) * HOUR_MS;
const START_MS = END_MS - 72 * HOUR_MS;
const AVAILABILITY = 'avg(avg_over_time((max(up{instance="a"}))[72h:1m]))';

afterEach(async () => {
  await BackupSystem.destroyAll();
  await stopAll();
});

/** Three days of minutely reports. The host is down in hours 10 to 28, and leaves staging in hour 66. */
function listReports(): string[] {
  const minutes = Array.from({ length: 72 * 60 + 1 }, (_, minute) => minute);
  return minutes
    .filter((minute) => minute < 10 * 60 + 30 || minute >= 28 * 60 + 30)
    .map((minute) => {
      const labels = { env: minute < 66 * 60 ? 'staging' : 'production' };
      const timestamp = START_MS / 1_000 + 60 * minute;
      return JSON.stringify({ hostId: 'a', timestamp, intervalMs: 60_000, labels, metrics: { n: 1 } });
    });
}

test('a backup without pasts restores the labels of reports and the outages of rollups', async () => {
  using folder = mkdtempDisposableSync(join(tmpdir(), 'ringwatch-past-'));
  const file = join(folder.path, 'reports.ndjson');
  const backup = join(folder.path, 'backup');
  const start = () => BackupSystem.start({ store: 'embedded', partitions: 1 });
  const [source, target] = await Promise.all([start(), start()]);
  writeFileSync(file, listReports().join('\n'));
  await source.run('store', 'import', file);
  const availability = (await source.evaluate(AVAILABILITY, END_MS)) as number;
  expect(availability).toBeCloseTo(0.75, 2);
  await source.run('store', 'backup', backup);

  // Release 0.5.0 has written no such part.
  const index = JSON.parse(readFileSync(join(backup, 'backup.json'), 'utf8'));
  expect(index.parts.pasts).toHaveLength(1);
  delete index.parts.pasts;
  writeFileSync(join(backup, 'backup.json'), JSON.stringify(index));
  await target.keepHistory(24 * HOUR_MS);
  await target.attempt('store', 'restore', backup);

  expect(await target.evaluate(AVAILABILITY, END_MS)).toBeCloseTo(availability, 3);
  expect(await target.evaluate('count(up == 0)', START_MS + 11.3 * HOUR_MS)).toBe(1);
  expect(await target.evaluate('sum(count_over_time(n{env="production"}[12h]))', END_MS)).toBe(361);
  expect(await target.evaluate('sum(count_over_time(n{env="staging"}[12h]))', END_MS)).toBe(359);
});
