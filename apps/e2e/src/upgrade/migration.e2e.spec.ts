/** Brokers started by hand on a folder of release 529322a: interruptions and refusals. */
// @module-tag redis
import { createHash } from 'node:crypto';
import { existsSync, readdirSync, readFileSync, renameSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import type { BrokerQueries } from '@ringwatch/broker-client';
import { HostStatus } from '@ringwatch/contracts';
import { stopAll, type ChildApp } from '@ringwatch/testing';
import { afterEach, expect, test } from 'vitest';
import { launch } from '../launcher.ts';
import { appMain } from '../system.ts';
import { planBrokers } from './broker-group.ts';
import { NOW, SINGLE_BROKER_RELEASE as release } from './fixture-reports.ts';
import { connect, expectAcknowledged, openFixture } from './read-back.ts';

const main = appMain('broker');
const LONG = { timeout: 600_000, tags: ['full'] };

afterEach(stopAll);

async function gapsOf(broker: BrokerQueries): Promise<string> {
  const request = { after: '', limit: 0, labels: {}, status: HostStatus.UNSPECIFIED };
  const { completeness } = await broker.listHosts(request);
  return completeness?.missing.map(({ why }) => why).join() ?? '';
}

/** The hash of every file and the name of every folder below `folder`. */
function contentOf(folder: string): Record<string, string> {
  const entries = readdirSync(folder, { recursive: true, withFileTypes: true }).map((entry) => {
    const path = join(entry.parentPath, entry.name);
    return [
      path,
      entry.isFile() ? createHash('sha256').update(readFileSync(path)).digest('hex') : '',
    ] as const;
  });
  return Object.fromEntries(entries);
}

function flipByte(path: string, at: number): void {
  const bytes = readFileSync(path);
  bytes.writeUInt8(bytes.readUInt8(at) ^ 0xff, at);
  writeFileSync(path, bytes);
}

test('all brokers report a gap until a stalled and then killed migration has resumed', LONG, async () => {
  const fixture = await openFixture({ release, store: 'redis', stop: 'killed' });
  const flags = ['--redis-url', fixture.server?.url as string];
  const starters = await planBrokers({ main, data: fixture.data, count: 3 });
  fixture.server?.pause();
  const apps = await Promise.all(starters.map((start) => start(...flags)));
  const brokers = apps.map(({ grpc }) => connect(grpc));
  for (const broker of brokers) expect(await gapsOf(broker)).toContain('still migrating');
  expect(await (await fetch(`${apps[1]?.http}/readyz`)).text()).toContain('still migrating');

  await (apps[0] as ChildApp).kill();
  fixture.server?.resume();
  for (const broker of brokers.slice(1)) expect(await gapsOf(broker)).toContain('still migrating');

  const restarted = await starters[0]?.(...flags);
  for (const broker of [...brokers.slice(1), connect(restarted?.grpc as string)])
    await expectAcknowledged(broker, fixture);
  expect(existsSync(join(fixture.data, 'broker', 'log'))).toBe(false);
});

test(
  'a corrupt log is refused untouched; the store is migrated alone, and the repaired log later',
  LONG,
  async () => {
    const fixture = await openFixture({ release, store: 'embedded', stop: 'killed' });
    const folder = join(fixture.data, 'broker');
    const segment = join(folder, 'log', readdirSync(join(folder, 'log'))[0] as string);
    flipByte(segment, 100);
    const before = contentOf(fixture.data);
    const starters = await planBrokers({ main, data: fixture.data, count: 3 });
    await expect(starters[0]?.()).rejects.toThrow(
      /cannot migrate .* corrupt at byte 40.* move log\/ and snapshot\//,
    );
    await expect(launch('--data', fixture.data)).rejects.toThrow(/ended with 69:.*cannot migrate/s);
    expect(contentOf(fixture.data)).toEqual(before);

    for (const name of ['log', 'snapshot']) renameSync(join(folder, name), join(fixture.folder, name));
    const apps = await Promise.all(starters.map((start) => start()));
    // The reports before the last start of the release were flushed.
    const isFlushed = (hostId: string, timestamp: number): boolean =>
      timestamp < NOW + 3 && !/^(churn|logged)-/.test(hostId);
    const acknowledged = fixture.acknowledged.filter(({ hostId, timestamp }) => isFlushed(hostId, timestamp));
    for (const { grpc } of apps) await expectAcknowledged(connect(grpc), { ...fixture, acknowledged });

    await apps[0]?.stop();
    for (const name of ['log', 'snapshot']) renameSync(join(fixture.folder, name), join(folder, name));
    flipByte(segment, 100);
    await starters[0]?.();
    for (const { grpc } of apps) await expectAcknowledged(connect(grpc), fixture);
  },
);
