/** The trial of the ages finds bugs that are planted in a copy of the broker's bundle. */
import { cpSync, globSync, mkdtempDisposableSync, readFileSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { dirname, join } from 'node:path';
import { stopAll } from '@ringwatch/testing';
import { afterEach, expect, onTestFinished, test } from 'vitest';
import { appMain } from '../../system.ts';
import { BackupSystem } from '../backup-system.ts';
import { AgesTrial } from './ages-trial.ts';

interface Bug {
  readonly title: string;
  /** A text of the bundle. */
  readonly find: string;
  readonly replace: string;
  /** Matches the first age that differs from the model, and its differences. */
  readonly expected: RegExp;
}

const BUGS: readonly Bug[] = [
  {
    title: 'samples have the present labels of their host',
    find: '!sameLabels(period.labels, labels)) return true',
    replace: 'false) return true',
    expected: /age "head".*\nload1 /s,
  },
  {
    title: 'a hiccup ends the series of a host',
    find: 'Math.max(3 * intervalMs, END_DELAY_MS_MIN)',
    replace: '3 * intervalMs',
    expected: /age "head".*\nload1 /s,
  },
  {
    title: 'an exited program stays for the lookback',
    find: 'endsMs.push(completeMs)',
    replace: 'continue',
    expected: /age "head".*\nprogram_resident_bytes /s,
  },
  {
    title: 'up ends after a day of silence',
    find: 'isSystemHost(hostId) ? SYSTEM_DOWN_MS',
    replace: 'true ? SYSTEM_DOWN_MS',
    expected: /age "head".*instance="gone"/s,
  },
  {
    title: 'a retired host is down',
    find: 'endsMs.find((timeMs) => timeMs >= run.lastMs)',
    replace: 'undefined',
    expected: /age "head".*\nup .*instance="retiring"/s,
  },
  {
    title: 'no interval is learned',
    find: 'timesMs.length <= PACE.gaps',
    replace: 'true',
    expected: /age "head".*\nup .*instance="unstated"/s,
  },
  {
    title: 'a program does not end within condensed samples',
    find: 'condensed === void 0 ? [series] : [...condensed, series].filter',
    replace: 'true ? [series] : [...condensed, series].filter',
    expected: /age "(head|windows|blocks with minute rollups)".*\nprogram_resident_bytes /s,
  },
  {
    title: 'a restore omits the pasts',
    find: 'host.past.merge(restored);',
    replace: '',
    expected: /age "restored"/,
  },
  {
    title: 'a rollup gets all labels that its host has had',
    find: 'cutRollup(rollup, span))',
    replace: '[rollup])',
    expected: /age "expired".*\nload1 /s,
  },
];

afterEach(async () => {
  await BackupSystem.destroyAll();
  await stopAll();
});

/** @returns the main file of the changed copy. */
function plant({ find, replace }: Bug): string {
  const copy = mkdtempDisposableSync(join(tmpdir(), 'ringwatch-planted-'));
  onTestFinished(() => copy.remove());
  cpSync(dirname(appMain('broker')), copy.path, { recursive: true });
  const files = globSync([join(copy.path, '*.js'), join(copy.path, 'chunks/*.js')]);
  const changed = files.filter((file) => readFileSync(file, 'utf8').includes(find));
  expect(changed, `the files that have "${find}"`).not.toHaveLength(0);
  for (const file of changed) writeFileSync(file, readFileSync(file, 'utf8').replaceAll(find, replace));
  return join(copy.path, 'main.js');
}

test.each(BUGS)('the trial finds a planted bug: $title', async (bug) => {
  const trial = await AgesTrial.start({ store: 'embedded', seed: 1, main: plant(bug) });
  await expect(trial.checkRecentAges().then(() => trial.checkOldAges())).rejects.toThrow(bug.expected);
});
