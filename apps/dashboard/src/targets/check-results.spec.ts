import { expect, test } from 'vitest';
import type { Labels, QueryResult } from '../chart/prometheus-api.ts';
import { groupProbes, withCheckResults } from './check-results.ts';
import type { Target } from './target-row.tsx';

const SHOP = { job: 'web', instance: 'https://shop.example' };
const LISTED: Target = {
  scrapePool: 'web',
  agent: 'web-1',
  discoveredLabels: {},
  labels: SHOP,
  health: 'up',
};

function probesOf(labels: Labels, values: Record<string, number>): ReturnType<typeof groupProbes> {
  const series = (metric: Labels, value: number): QueryResult['series'][number] => ({
    metric,
    values: [[100, String(value)]],
  });
  const named = Object.entries(values).map(([name, value]) => series({ __name__: name, ...labels }, value));
  return groupProbes([series(labels, 90)], named);
}

test("an agent's check keeps its listed state and cause, and gains its certificate", () => {
  const check: Target = {
    ...LISTED,
    discoveredLabels: { __check__: 'true' },
    health: 'down',
    lastError: 'timeout',
  };
  const probes = probesOf(SHOP, { probe_success: 1, probe_ssl_earliest_cert_expiry: 2e9 });
  expect(withCheckResults([check], probes)).toEqual([{ ...check, check: { expirySeconds: 2e9 } }]);
});

test('a probe that has verified no chain has the expiry of the certificates that were sent', () => {
  const probes = probesOf(SHOP, {
    probe_success: 1,
    probe_ssl_earliest_cert_expiry: 2e9,
    probe_ssl_last_chain_expiry_timestamp_seconds: -62_135_596_800,
  });
  expect(withCheckResults([LISTED], probes)).toMatchObject([{ check: { expirySeconds: 2e9 } }]);
});

test('the expiry of the verified chain precedes that of the certificates that were sent', () => {
  const probes = probesOf(SHOP, {
    probe_success: 1,
    probe_ssl_earliest_cert_expiry: 1e9,
    probe_ssl_last_chain_expiry_timestamp_seconds: 2e9,
  });
  expect(withCheckResults([], probes)).toMatchObject([{ check: { expirySeconds: 2e9 } }]);
});

test('a scraped blackbox exporter has the state of its probe, unless the scrape fails', () => {
  const probes = probesOf(
    { instance: SHOP.instance, job: 'web' },
    { probe_success: 0, probe_http_status_code: 503 },
  );
  expect(withCheckResults([LISTED], probes)).toMatchObject([
    { agent: 'web-1', health: 'down', lastError: 'failed with status 503' },
  ]);
  const failing: Target = { ...LISTED, health: 'down', lastError: 'refused' };
  expect(withCheckResults([failing], probes)).toEqual([failing]);
});

test('a probe that no agent lists is added with the time of its result', () => {
  const probes = probesOf({ ...SHOP, module: 'v6' }, { probe_success: 1, probe_duration_seconds: 0.2 });
  expect(withCheckResults([LISTED], probes, 100)).toMatchObject([
    LISTED,
    {
      scrapeUrl: SHOP.instance,
      health: 'up',
      lastScrape: '1970-01-01T00:01:30.000Z',
      lastScrapeDuration: 0.2,
    },
  ]);
});

test.each([
  ["an agent's check that no agent lists", { host_name: 'web-1' }, {}, 100, 'unknown'],
  ['an old probe', {}, {}, 300, 'unknown'],
  ["a blackbox exporter's recent probe", { host_name: 'web-1' }, { probe_ip_addr_hash: 7 }, 100, 'up'],
])('the success of %s', (_, labels, values, now, health) => {
  const probes = probesOf({ ...SHOP, ...labels }, { probe_success: 1, ...values });
  expect(withCheckResults([], probes, now)).toMatchObject([{ health }]);
});
