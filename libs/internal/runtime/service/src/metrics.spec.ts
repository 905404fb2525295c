import { expect, test } from 'vitest';
import { Metrics } from './index.ts';

/** Applies the naming rules of `promtool check metrics`. */
test('all metric names pass the Prometheus linter', async () => {
  const metrics = new Metrics('test');
  metrics.counter('ringwatch_things_total', 'Things', [], () => 1);
  metrics.gauge('ringwatch_things', 'Things');
  metrics.histogram('ringwatch_thing_seconds', 'Time of a thing').observe(1);
  const text = await metrics.text();
  const types = [...text.matchAll(/^# TYPE (\S+) (\S+)$/gm)].map(([, name = '', type = '']) => ({
    name,
    type,
  }));
  expect(types.length).toBeGreaterThan(20);
  for (const { name, type } of types) {
    expect({ name, isTotal: name.endsWith('_total') }).toEqual({ name, isTotal: type === 'counter' });
    expect(name).toMatch(/^[a-z][a-z0-9_]*$/);
    expect(name).not.toMatch(/_(count|sum|bucket|milliseconds|ms)$/);
    expect(text).toMatch(new RegExp(`^# HELP ${name} \\S`, 'm'));
  }
});

test('a process that does not sample its event loop exports no delay statistics', async () => {
  const text = await new Metrics('test', { sampleLoop: false }).text();
  const lags = [...text.matchAll(/^# TYPE (nodejs_eventloop_lag\S*)/gm)].map(([, name]) => name);
  expect(lags).toEqual(['nodejs_eventloop_lag_seconds']);
});
