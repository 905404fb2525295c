/**
 * Writes a store with history blocks of the current format. Never replace the archive of a released format.
 *
 * usage: node --import ROOT/tools/load-sources.ts -C @ringwatch/source write-fixture.ts ARCHIVE
 */
import { execFileSync } from 'node:child_process';
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import * as fixture from '../src/block-fixture.suite.ts';

const [archive] = process.argv.slice(2);
if (archive === undefined) throw new Error('cannot write the fixture: pass the path of the archive');
const folder = mkdtempSync(join(tmpdir(), 'ringwatch-block-fixture-'));

for (const day of [fixture.EXPIRED_DAY, fixture.KEPT_DAY]) {
  const now = day + fixture.NOW - fixture.KEPT_DAY;
  const { store, sealed, target } = await fixture.openFixtureStore(folder, now);
  const options = { retentionMs: () => fixture.RETENTION * 1_000, nowMs: now * 1_000 };
  for (const hostId of [...fixture.HOSTS, fixture.DELETED_HOST]) {
    await target.write(fixture.createReports(hostId, day), options);
    await target.samples.write([{ hostId, series: fixture.createSeries(hostId, day) }], options);
  }
  // The first pass seals, and the second merges and rolls up.
  await sealed.maintain();
  await sealed.maintain();
  if (sealed.problem !== undefined) throw sealed.problem;
  if (day === fixture.KEPT_DAY)
    await target.forget([fixture.DELETED_HOST], { log: 'log', index: 1 }, await target.identity());
  await store.close();
}

const anonymous = ['--owner=0', '--group=0', '--numeric-owner', '--mtime=@0', '--sort=name'];
execFileSync('tar', ['-czf', archive, ...anonymous, '-C', folder, 'blocks', 'data.mdb']);
rmSync(folder, { recursive: true });
