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

/** Starts a broker, and returns a function that runs `status` against it. */
async function setUp(fields: object = {}, load: object = RANKING) {
  const addresses: string[] = [];
  const { address } = await serve(({ pathname }) => {
    if (pathname === '/api/v1/load') return load;
    if (pathname !== '/api/v1/cluster') return { settings: { historyRetentionMs: 86_400_000 } };
    return { ...clusterAt(addresses), ...fields };
  });
  addresses.push(address);
  return async (...words: string[]) => (await ringwatch('--broker', address, 'status', ...words)).stdout;
}

test('status lists the load as text that cannot forge a row, and --load has the whole query', async () => {
  const status = await setUp();
  const output = await status();
  expect(output).toContain(
    'load in the last 5 min: 190 samples/s, 1,900 series\nincomplete: broker b is down\n',
  );
  expect(output).toMatch(/^a\\nb +json +190 +0\.1 +h$/m);
  expect(output).toMatch(/^c +4\.2 s +3 \(1 failed\) +9 +sum\(\\n\\u001b\[2Jx+…$/m);
  expect(await status('--load')).toContain(`${'x'.repeat(100)})`);
  expect(JSON.parse(await status('--json'))).toMatchObject({ version: 7, members: [{}], ranking: RANKING });
});

test('status still works if the load cannot be read', async () => {
  const status = await setUp({}, { status: 500 });
  expect(await status()).toMatch(/returned HTTP 500[^]*all is well/);
});

test.each([
  [{ hasCompleted: true }, 'last completed 2 h ago (expected every 1 day)'],
  [{ hasCompleted: false }, 'never completed, first attempted 2 h ago (expected every 1 day)'],
  [{ isOverdue: true }, 'last completed or first attempted 2 h ago (overdue, expected every 1 day)'],
])('status describes the backup %j', async (fields, line) => {
  const schedules = [{ destination: '/b', everyMs: 86_400_000, ageMs: 7_200_000, ...fields }];
  const status = await setUp({ backups: { schedules } });
  expect(await status()).toContain(`backup to /b: ${line}\n`);
});
