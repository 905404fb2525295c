import { expect, test } from 'vitest';
import { importWithBug } from '../../../../../../tools/services/planted-bug.mjs';
import { Bench } from './bench.suite.ts';
import { testRule } from './test-rule.suite.ts';

const HOST_OFFLINE = testRule('HostOffline', { forMs: 30_000 });

async function checkOutage(Subject: typeof Bench) {
  const bench = new Subject([HOST_OFFLINE]);
  bench.hosts = ['blocked', 'dead'];
  expect(await bench.after()).toEqual(['blocked pending', 'dead pending']);
  bench.blocked = ['blocked'];
  bench.gaps = ['partition 1 has no leader'];
  expect(await bench.after(120_000), 'a blocked host is blamed').toEqual(['dead firing']);
  bench.blocked = [];
  expect(await bench.after(25_000)).toEqual(['dead firing', 'blocked pending']);
  expect(await bench.after(15_000)).toContain('blocked firing');
}

test('a blocked host gets no alert, and has the whole `for` to report after the outage', async () => {
  await expect(checkOutage(Bench)).resolves.toBeUndefined();
});

test('that check finds a planted bug', async () => {
  const planted = await importWithBug<{ Bench: typeof Bench }>(
    new URL('..', import.meta.url),
    ['evaluation/blocked-hosts.ts', "=== 'firing'", "!== 'resolved'"],
    'evaluation/bench.suite.ts',
  );
  await expect(checkOutage(planted.Bench)).rejects.toThrow('a blocked host is blamed');
});

test('a firing alert continues while its host is blocked', async () => {
  const bench = new Bench([HOST_OFFLINE]);
  await bench.after(60_000);
  bench.blocked = ['a'];
  expect(await bench.after(60_000)).toEqual(['a firing']);
});

test('any blocked partition withholds the alerts of scraped machines', async () => {
  const bench = new Bench([HOST_OFFLINE]);
  bench.samplesOf = () => [{ labels: { instance: 'a', job: 'node' }, value: 0 }];
  bench.blocked = ['b'];
  expect(await bench.after(60_000)).toEqual([]);
});

test('other rules fire for a blocked host', async () => {
  const bench = new Bench([testRule('Hot')]);
  bench.blocked = ['a'];
  expect(await bench.after()).toEqual(['a firing']);
});

test('brief, repeated elections do not keep a dead host from paging', async () => {
  const bench = new Bench([HOST_OFFLINE]);
  for (let round = 0; round < 8; round++) {
    bench.blocked = round % 2 === 0 ? ['a'] : [];
    await bench.after(5_000);
  }
  expect(await bench.after(0)).toEqual(['a firing']);
});

/** Ten hosts return every 15 s for 90 s, and the host `dead` does not. @returns the alerts that fired. */
async function returnFleet(bench: Bench) {
  const states: string[] = [];
  for (let length = 60; length >= 0; length -= 10) {
    bench.hosts = ['dead', ...Array.from({ length }, (_, i) => `host${i}`)];
    states.push(...(await bench.after(15_000)));
  }
  return states.filter((state) => state.endsWith('firing'));
}

test('a fleet that returns after a restart does not page, and its dead host then does', async () => {
  const bench = new Bench([HOST_OFFLINE]);
  expect(await returnFleet(bench)).toEqual([]);
  expect(await bench.after(45_000)).toEqual(['dead firing']);
});

test('returning hosts delay no page long after the restart', async () => {
  const bench = new Bench([HOST_OFFLINE]);
  bench.hosts = [];
  await bench.after(300_000);
  expect(await returnFleet(bench)).toContain('dead firing');
});
