/** Upgrades that lack a broker, a quorum or disk space, and upgrades that are held. */
import { execFile } from 'node:child_process';
import { createHash, randomUUID } from 'node:crypto';
import { cpSync, globSync, readFileSync, renameSync, statSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { promisify } from 'node:util';
import { CLUSTER_VERSION, CLUSTER_VERSION_MIN } from '@ringwatch/cluster';
import { ChildApp, stopAll } from '@ringwatch/testing';
import { afterEach, expect, test } from 'vitest';
import { clusterAt } from '../cluster/cluster-state.ts';
import { SmallDisk } from '../durability/failing-disk.ts';
import { request } from '../json-request.ts';
import { launch, stopLaunchers } from '../launcher.ts';
import { appMain } from '../system.ts';
import { planBrokers } from './broker-group.ts';
import type { Fixture } from './fixture.ts';
import { NOW } from './fixture-reports.ts';
import { connect, expectAcknowledged, openFixture, WAIT } from './read-back.ts';

const main = appMain('broker');
/** The oldest cluster version has no table of copies, and the newest is one step from serving. */
const RELEASES = [
  { release: '3ab8ab0', tags: [] },
  { release: '0.4.0', tags: ['full'] },
];

afterEach(stopLaunchers);
afterEach(stopAll);

async function runCli(http: string, ...words: string[]): Promise<string> {
  const { stdout } = await promisify(execFile)(process.execPath, [
    appMain('cli'),
    '--broker',
    http,
    ...words,
  ]);
  return stdout;
}

/** Starts the fixture's config-sync, since an old log lacks its first settings. Returns a broker's flags. */
async function serveSettings({ data }: Fixture): Promise<string[]> {
  const args = ['--http-port', '0', '--grpc-port', '0', '--data-dir', join(data, 'config-sync')];
  return ['--consul-url', (await ChildApp.start({ main: appMain('config-sync'), args })).http];
}

function pollVersion(broker: Pick<ChildApp, 'http'>) {
  return expect.poll(async () => (await clusterAt(broker)).version, WAIT);
}

async function expectServing(broker: ChildApp, fixture: Fixture) {
  await expectAcknowledged(connect(broker.grpc), fixture);
  const report = { timestamp: NOW, metrics: { load1: 1 } };
  const write = () => request(`${broker.http}/api/v1/reports`, 'POST', { ...report, hostId: randomUUID() });
  await expect.poll(write, WAIT).toMatchObject({ accepted: 1 });
}

/** Returns a snapshot of version 1, which consists of the files of one broker. */
function saveSnapshot({ folder, data, stoppedAtMs }: Fixture): string {
  const snapshot = join(folder, 'snapshot');
  for (const name of ['raft', 'store'])
    cpSync(join(data, 'broker', name), join(snapshot, name), { recursive: true });
  const paths = globSync('**', { cwd: snapshot }).filter((path) => statSync(join(snapshot, path)).isFile());
  const files = paths.map((path) => {
    const bytes = readFileSync(join(snapshot, path));
    return { path, bytes: bytes.length, sha256: createHash('sha256').update(bytes).digest('hex') };
  });
  const broker: unknown = JSON.parse(readFileSync(join(data, 'broker', 'cluster.json'), 'utf8'));
  // The store of a stopped broker is not ahead of its log.
  const lastIndexes = [Number.MAX_SAFE_INTEGER, Number.MAX_SAFE_INTEGER];
  const manifest = { version: 1, takenAtMs: stoppedAtMs, broker, lastIndexes, files };
  writeFileSync(join(snapshot, 'snapshot.json'), JSON.stringify(manifest));
  return snapshot;
}

for (const { release, tags } of RELEASES) {
  const id = { release, store: 'embedded', stop: 'killed' } as const;

  test(
    `${release}: a majority serves without a dead member, whose removal raises the version`,
    { tags },
    async () => {
      const fixture = await openFixture(id);
      const starters = await planBrokers({ main, data: fixture.data, count: 3 });
      const flags = [...(await serveSettings(fixture)), '--offline-after-ms', '3000'];
      const brokers = await Promise.all(starters.slice(0, 2).map((start) => start(...flags)));
      const first = brokers[0] as ChildApp;
      for (const broker of brokers) await expectServing(broker, fixture);
      expect(await clusterAt(first)).toMatchObject({ version: CLUSTER_VERSION_MIN });
      const findDead = async () => (await clusterAt(first)).members.find(({ state }) => state === 'down')?.id;
      await expect.poll(findDead, WAIT).toBeDefined();
      await runCli(first.http, 'leave', (await findDead()) as string);
      await pollVersion(first).toBe(CLUSTER_VERSION);
      await expectServing(first, fixture);
    },
  );

  test(`${release}: a lone survivor is not ready until it is recovered`, { tags }, async () => {
    const fixture = await openFixture(id);
    const [start] = await planBrokers({ main, data: fixture.data, count: 3 });
    const broker = (await start?.(
      ...(await serveSettings(fixture)),
      '--offline-after-ms',
      '1000',
    )) as ChildApp;
    const readiness = await fetch(`${broker.http}/readyz`);
    expect(readiness.status).toBe(503);
    expect(await readiness.text()).toContain('the cluster must migrate');
    const readPlan = () => request(`${broker.http}/api/v1/recovery`, 'GET');
    await expect.poll(readPlan, WAIT).toMatchObject({ isClusterStuck: true });
    await runCli(broker.http, 'recover', '--unsafe');
    await pollVersion(broker).toBe(CLUSTER_VERSION);
    await expectServing(broker, fixture);
  });

  test(`${release}: a restored snapshot serves, although it lists absent members`, { tags }, async () => {
    const fixture = await openFixture({ ...id, stop: 'clean' });
    const folders = ['--restore', saveSnapshot(fixture), '--data-dir', join(fixture.folder, 'restored')];
    const args = ['--http-port', '0', '--grpc-port', '0', ...folders, ...(await serveSettings(fixture))];
    const broker = await ChildApp.start({ main, args });
    await expectServing(broker, fixture);
    await pollVersion(broker).toBe(CLUSTER_VERSION);
    expect((await clusterAt(broker)).members.filter(({ state }) => state === 'active')).toHaveLength(1);
  });
}

test('a hold outlasts a plain restart, and ends with finalise', async () => {
  const { data } = await openFixture({ release: '0.5.0', store: 'embedded', stop: 'clean' });
  const held = await launch('--data', data, '--hold-version');
  const listMembers = async ({ broker }: typeof held) => (await clusterAt({ http: broker })).members;
  const upgraded = { version: CLUSTER_VERSION, holdsVersion: true };
  await expect.poll(() => listMembers(held), WAIT).toMatchObject([upgraded, upgraded, upgraded]);
  await held.stop();

  const system = await launch('--data', data);
  await expect.poll(system.output, WAIT).toContain(`The cluster is held at version ${CLUSTER_VERSION_MIN}`);
  expect(await runCli(system.broker, 'members')).toContain('holds the version');
  expect(await clusterAt({ http: system.broker })).toMatchObject({ version: CLUSTER_VERSION_MIN });
  await runCli(system.broker, 'finalise');
  await pollVersion({ http: system.broker }).toBe(CLUSTER_VERSION);
});

// Only root can mount a disk.
test.skipIf(process.getuid?.() !== 0).for(['529322a', '3ab8ab0'])(
  '%s: a migration on a full disk stops with a message, and loses nothing',
  { tags: ['full'] },
  async (release) => {
    const fixture = await openFixture({ release, store: 'embedded', stop: 'killed' });
    const original = join(fixture.folder, 'original');
    renameSync(fixture.data, original);
    const disk = new SmallDisk(fixture.data, 1_024);
    try {
      cpSync(original, fixture.data, { recursive: true });
      disk.fill(0);
      await expect(launch('--data', fixture.data)).rejects.toThrow(/no space left|disk is full/i);
      disk.makeRoom();
      const system = await launch('--data', fixture.data);
      const grpc = /^ +broker .* gRPC (\S+)/m.exec(system.output())?.[1] as string;
      await expectAcknowledged(connect(grpc), fixture);
    } finally {
      await stopLaunchers();
      disk.unmount();
    }
  },
);
