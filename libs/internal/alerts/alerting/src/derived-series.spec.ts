import { expect, test } from 'vitest';
import { alertSeries, recordedSeries } from './derived-series.ts';
import { Bench } from './evaluation/bench.suite.ts';
import { encodeRules } from './evaluation/rules-json.ts';
import { testRule } from './evaluation/test-rule.suite.ts';
import type { AlertLabels } from './rule.ts';

const DB = { instance: 'db:5432', job: 'ringwatch' };
const BROKER = 'ringwatch-system/broker/a:7000';

test.each<[AlertLabels, boolean | undefined, AlertLabels, string]>([
  [DB, undefined, {}, 'db:5432'],
  [{ ...DB, host_name: 'web' }, undefined, {}, 'db:5432'],
  [{ ...DB, instance: '[::1]' }, undefined, {}, '[::1]'],
  [{ instance: BROKER, job: 'ringwatch-system' }, undefined, {}, BROKER],
  [{ instance: 'db:5432' }, true, {}, 'db:5432'],
  [DB, true, { job: 'copies' }, 'db:5432'],
  [DB, true, { instance: 'web:80', job: 'node' }, 'web'],
  [DB, false, {}, 'db'],
])(
  'the results for %j (reported: %s) with the labels %j belong to %s',
  async (labels, isReported, added, hostId) => {
    const rule = testRule('Hot', { labels: added });
    const samples = [{ labels, value: 1, isReported }];
    expect([...recordedSeries(rule, samples).values()]).toMatchObject([{ hostId }]);

    const bench = new Bench([rule]);
    bench.samplesOf = () => samples;
    await bench.after();
    const { statuses } = bench.evaluator;
    expect([...alertSeries(statuses[0]!.alerts).values()]).toMatchObject([{ hostId }]);
    const listing = (mayRead: (id: string) => boolean) =>
      encodeRules(statuses, { mayRead, bytesMax: Infinity, clock: bench.clock }).then(({ data }) => data);
    expect(await listing((id) => id === hostId)).toContain('firing');
    expect(await listing((id) => id !== hostId)).not.toContain('firing');
    expect(bench.group.entries).toHaveLength(1);
    expect(JSON.stringify(bench.group.entries)).not.toContain('isReported');
  },
);
