/**
 * Writes a store with a minute block in the current format. Never replace the archive of a released format.
 *
 * usage: node --import ROOT/tools/load-sources.ts -C @ringwatch/source write-minutes-fixture.ts ARCHIVE
 */
import { execFileSync } from 'node:child_process';
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { NOW, openFixtureStore, sealFrequentReports } from '../src/block-fixture.suite.ts';

const [archive] = process.argv.slice(2);
if (archive === undefined) throw new Error('cannot write the fixture: pass the path of the archive');
const folder = mkdtempSync(join(tmpdir(), 'ringwatch-minutes-fixture-'));
const opened = await openFixtureStore(folder, NOW);
await sealFrequentReports(opened);
await opened.store.close();
const anonymous = ['--owner=0', '--group=0', '--numeric-owner', '--mtime=@0', '--sort=name'];
execFileSync('tar', ['-czf', archive, ...anonymous, '-C', folder, 'blocks', 'data.mdb']);
rmSync(folder, { recursive: true });
