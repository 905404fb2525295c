import { FakeClock } from '@ringwatch/kernel/fake';
import { expect, test } from 'vitest';
import { BUILT_IN_RULES } from '../built-in-rules.ts';
import { ClusterWatch } from '../cluster-watch.ts';
import { BUILT_IN_INHIBITIONS, compileBuiltInInhibitions } from './built-in-inhibitions.ts';
import { InhibitionIndex } from './inhibition-index.ts';

const clock = new FakeClock();
const watch = new ClusterWatch({
  probe: async () => 'ok',
  notify: () => undefined,
  gateway: '',
  intervalMs: 1,
  clock,
});
const RULES = [...BUILT_IN_RULES, ...watch.statuses.map(({ rule }) => rule)];
const severityOf = (name: string) => RULES.find((rule) => rule.name === name)?.labels['severity'];

test('each source and target is a built-in rule, and no warning inhibits a critical alert', () => {
  for (const { source, targets = [] } of BUILT_IN_INHIBITIONS) {
    const allowed = severityOf(source) === 'critical' ? ['critical', 'warning'] : ['warning'];
    expect(['critical', 'warning']).toContain(severityOf(source));
    for (const target of targets)
      expect(allowed, `${source} inhibits ${target}`).toContain(severityOf(target));
  }
});

test('no alert inhibits itself through others', () => {
  const visit = (name: string, path: readonly string[]): void => {
    expect(path).not.toContain(name);
    for (const { source, targets = [] } of BUILT_IN_INHIBITIONS)
      if (source === name) for (const target of targets) visit(target, [...path, name]);
  };
  for (const { source } of BUILT_IN_INHIBITIONS) visit(source, []);
});

test('a pending source holds back only an alert that has just begun to fire', async () => {
  const pending = {
    labels: { alertname: 'HostOffline', instance: 'db' },
    annotations: {},
    value: '0',
    activeAtMs: 0,
  };
  const index = new InhibitionIndex(compileBuiltInInhibitions(), () => [pending], clock);
  const labels = { alertname: 'Slow', instance: 'db:5432' };
  const targets = [60_000, 180_000].map((ageMs) => ({
    labels,
    isResolved: false,
    startsAtMs: clock.nowMs() - ageMs,
    endsAtMs: Infinity,
  }));
  expect([...(await index.findSources(targets)).keys()]).toEqual([targets[0]]);
});
