/** The scenario `split-history`: folders that release 0.4.0 has run on Redis, and once without it. */
import assert from 'node:assert/strict';
import { join } from 'node:path';
import { startRedis } from '../../../../tools/services/index.mjs';
import { OperatorShell, SHORT_LOG } from '../install/operator-shell.ts';
import { appMain } from '../system.ts';
import { until } from '../until.ts';
import { obtainRelease } from './release.ts';
import type { Scenario } from './scenario.ts';
import type { Trial } from './trial.ts';
import { PERSISTENT } from './trial-servers.ts';

const RELEASE_COMMIT = 'f2b4a88d';
const REPORTS = 100;

interface PartitionStatus {
  readonly hosts: number;
  readonly firstIndex: number;
  readonly appliedIndex: number;
}

/** @param stores of the release's starts, in order. */
async function recover(
  trial: Trial,
  release: string,
  stores: readonly string[],
  brokers: string,
): Promise<void> {
  const redis = await trial.own(startRedis({ args: PERSISTENT }));
  const shell = await OperatorShell.open(join(trial.folder, stores.join('-')));
  trial.onEnd(() => void shell.stop());
  const startAs = async (launcher: string, store: string): Promise<number | undefined> => {
    shell.launcher = launcher;
    const flags = store === 'redis' ? ['--redis', redis.url] : [];
    return (await shell.start('--brokers', brokers, ...flags)).code;
  };
  const broker = `http://127.0.0.1:${shell.portBase}`;
  shell.variables = SHORT_LOG;
  for (const [i, store] of stores.entries()) {
    assert.equal(await startAs(release, store), undefined, shell.output);
    await shell.addReports(REPORTS, '--broker', broker);
    // Only reports that have left the log are missing from an embedded store that begins later.
    if (store === 'redis') await awaitTrim(broker);
    if (i > 0) continue;
    assert.equal(await startAs(appMain('cli'), 'embedded'), 69, shell.output);
    assert.match(shell.output, /pass --redis URL/);
  }
  assert.equal(await startAs(appMain('cli'), 'redis'), undefined, shell.output);
  await until('the recovery', () => shell.output.includes('the history is complete again'));
  const { count, isMarked, output } = await shell.countReports();
  assert.deepEqual({ count, isMarked }, { count: shell.reports, isMarked: false }, output);
  assert.deepEqual(JSON.parse((await shell.run('losses', '--json')).stdout).losses, []);
  await shell.stop();
  trial.say(`after starts on ${stores.join(', ')}: all ${count} reports are back`);
}

async function awaitTrim(broker: string): Promise<void> {
  const read = async (): Promise<PartitionStatus[]> =>
    ((await (await fetch(`${broker}/api/v1/status`)).json()) as { partitions: PartitionStatus[] }).partitions;
  const written = await read();
  const isTrimmed = async (): Promise<boolean> =>
    (await read()).every(
      ({ hosts, firstIndex }, i) => hosts === 0 || firstIndex > (written[i]?.appliedIndex ?? 0),
    );
  await until('a trimmed log', isTrimmed, { timeoutMs: 900_000, intervalMs: 1_000 });
}

export const splitHistory: Scenario = {
  rounds: 1,
  stores: ['redis'],
  startsRedis: true,
  unguarded: 'the launcher has its own certificates',
  async run(trial, _rounds, flags) {
    const checkout = obtainRelease(trial, flags['release-dir'], RELEASE_COMMIT);
    const release = join(checkout, 'apps', 'cli', 'bundle', 'main.js');
    await Promise.all([
      recover(trial, release, ['redis', 'embedded'], '1'),
      recover(trial, release, ['redis', 'embedded', 'redis'], '3'),
    ]);
  },
};
