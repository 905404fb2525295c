import { hasFeature } from '@ringwatch/kernel';
import { expect, test } from 'vitest';
import { clusterAt, ringwatch, serve } from './command-line.suite.ts';

const TEXT = `sum(\n\u001B[2J${'x'.repeat(100)})`;
const RANKING = {
  windowMs: 250_000,
  samplesPerSecond: 190,
  series: 1_900,
  senders: [
    { name: 'a\nb', protocol: 'json', samplesPerSecond: 190, requestsPerSecond: 0.1, heaviestHost: 'h' },
  ],
  hosts: [{ hostId: 'h', series: 1_900, samplesPerSecond: 190, sender: 'a\nb', protocol: 'json' }],
  queries: [{ client: 'c', kind: 'query', text: TEXT, runs: 3, failures: 1, durationMs: 4_210, samples: 9 }],
  showsClients: true,
  warnings: ['broker b is down'],
};

/** Starts a broker per cluster version, and returns a function that runs `status` against the first. */
async function setUp(versions: readonly number[], fields: object = {}) {
  const addresses: string[] = [];
  for (const version of versions) {
    const broker = await serve(({ pathname }) => {
      if (pathname === '/api/v1/load') return hasFeature(version, 'loadRanking') ? RANKING : { status: 404 };
      if (pathname !== '/api/v1/cluster') return { settings: { historyRetentionMs: 86_400_000 } };
      const cluster = clusterAt(addresses);
      const members = cluster.members.map((member, at) => ({ ...member, version: versions[at] }));
      return { ...cluster, members, ...fields };
    });
    addresses.push(broker.address);
  }
  return async (...words: string[]) =>
    (await ringwatch('--broker', addresses[0]!, 'status', ...words)).stdout;
}

test('status lists the load as text that cannot forge a row, and --load has the whole query', async () => {
  const status = await setUp([10]);
  const output = await status();
  expect(output).toContain(
    'load in the last 5 min: 190 samples/s, 1,900 series\nincomplete: broker b is down\n',
  );
  expect(output).toMatch(/^a\\nb +json +190 +0\.1 +h$/m);
  expect(output).toMatch(/^c +4\.2 s +3 \(1 failed\) +9 +sum\(\\n\\u001b\[2Jx+…$/m);
  expect(await status('--load')).toContain(`${'x'.repeat(100)})`);
  expect(JSON.parse(await status('--json'))).toMatchObject({ version: 7, members: [{}], ranking: RANKING });
});

test('status asks an upgraded broker for the load, and still works without one', async () => {
  const mixed = await setUp([9, 10]);
  expect(await mixed()).toContain('1,900 series');
  const old = await setUp([9, 9]);
  expect(await old()).toMatch(/cannot rank the load: .* before 0\.4\.0; upgrade them\n[^]*all is well/);
});

test.each([
  [{ hasCompleted: true }, 'last completed 2 h ago (expected every 1 day)'],
  [{ hasCompleted: false }, 'never completed, first attempted 2 h ago (expected every 1 day)'],
  [{ isOverdue: true }, 'last completed or first attempted 2 h ago (overdue, expected every 1 day)'],
])('status describes the backup %j', async (fields, line) => {
  const schedules = [{ destination: '/b', everyMs: 86_400_000, ageMs: 7_200_000, ...fields }];
  const status = await setUp([10], { backups: { schedules } });
  expect(await status()).toContain(`backup to /b: ${line}\n`);
});
