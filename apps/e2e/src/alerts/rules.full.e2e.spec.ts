/**
 * `ringwatch rules` on a running system, with a real Prometheus that evaluates the same file on the same
 * data.
 */
// @module-tag prometheus
// @module-tag victoria-metrics
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { setTimeout as delay } from 'node:timers/promises';
import type { PlainReport } from '@ringwatch/metrics';
import { afterAll, beforeAll, expect, onTestFinished, test } from 'vitest';
import { startPrometheus } from '../../../../tools/services/index.mjs';
import { launch, stopLaunchers, type Launched } from '../launcher.ts';
import { programs, programsNote, required } from '../prometheus/reference-programs.ts';
import { writeToPrometheus } from '../prometheus/seeded-fleet.ts';
import { ringwatch } from '../query/guarded-system.ts';
import { AlertHistory, listRules, prometheusChanges } from './alert-history.ts';

const INTERVAL_MS = 2_000;
const WAIT = { timeout: 60_000, interval: 250 };
const RULES = `groups:
  - name: compared
    interval: 2s
    labels: { team: web }
    rules:
      - alert: Queue
        expr: queue_bytes > 0
        for: 3s
        keep_firing_for: 5s
        labels: { severity: page, owner: '{{ $labels.rack }}-oncall' }
        annotations:
          summary: '{{ $labels.instance }} holds {{ $value | humanize1024 }}B'
          description: '{{ printf "%.1f" .Value }} of {{ $value }} in {{ $labels }}'
      - alert: Queue
        expr: queue_bytes > 2e6
        labels: { size: '{{ $value | humanize }}' }
`;
/** One digit per interval. web-2 is pending for too short a time, and later has a gap that is bridged. */
const LEVELS = { 'web-1': '0112331000000000', 'web-2': '1001111001100000' };

const folder = mkdtempSync(join(tmpdir(), 'ringwatch-rules-'));
let system: Launched;

function saved(name: string, text: string): string {
  writeFileSync(join(folder, name), text);
  return join(folder, name);
}

async function cli(...words: string[]): Promise<unknown> {
  return JSON.parse((await ringwatch('--broker', system.broker, '--json', ...words)).stdout);
}

function send(method: string, url: string, body: unknown): Promise<Response> {
  return fetch(url, { method, headers: { 'content-type': 'application/json' }, body: JSON.stringify(body) });
}

const evaluated = () => listRules(`${system.url}prometheus`);
const healthOf = async (name: string) => (await evaluated()).find((rule) => rule.name === name)?.health;

function reportsFrom(startSeconds: number): PlainReport[] {
  return Array.from(LEVELS['web-1'], (_, slot) =>
    Object.entries(LEVELS).map(([hostId, levels]) => ({
      hostId,
      timestamp: startSeconds + (slot * INTERVAL_MS) / 1_000,
      labels: { rack: '{{ $value }}' },
      metrics: { queue_bytes: Number(levels[slot]) * 1_234_567.25 },
    })),
  ).flat();
}

beforeAll(async () => {
  system = await launch('--brokers', '1', '--demo', '0');
});

afterAll(async () => {
  await stopLaunchers();
  rmSync(folder, { recursive: true });
});

test.skipIf(programs.reason)(`state changes equal those of Prometheus (${programsNote})`, async () => {
  const ruleFile = saved('compared.yml', RULES);
  const prometheus = await required(
    startPrometheus({ configuration: JSON.stringify({ rule_files: [ruleFile] }) }),
  );
  onTestFinished(() => prometheus.stop());
  await cli('rules', 'import', ruleFile);
  await expect.poll(() => healthOf('Queue'), WAIT).toBe('ok');
  // Both get all samples in advance, so the time of delivery plays no part.
  const start = Math.ceil(Date.now() / 1_000) + 5;
  const reports = reportsFrom(start);
  await writeToPrometheus(prometheus.url, reports);
  for (const report of reports)
    expect((await send('POST', `${system.broker}/api/v1/reports`, report)).ok).toBe(true);
  const [ours, theirs] = [new AlertHistory(), new AlertHistory()];
  const endMs = start * 1_000 + (LEVELS['web-1'].length + 1) * INTERVAL_MS;
  for (; Date.now() < endMs; await delay(100)) {
    ours.observe((await evaluated()).filter(({ name }) => name === 'Queue'));
    theirs.observe(await listRules(prometheus.url));
  }

  const expected = await prometheusChanges(prometheus.url, INTERVAL_MS);
  expect([...expected.values()].map((changes) => changes.map(({ state }) => state).join()).sort()).toEqual([
    'firing,inactive',
    'firing,inactive',
    'pending,firing,inactive',
    'pending,inactive,pending,firing,inactive',
  ]);
  expect([...ours.changes.keys()].sort()).toEqual([...expected.keys()].sort());
  for (const [alert, changes] of ours.changes) {
    const reference = expected.get(alert) ?? [];
    expect(
      changes.map(({ state }) => state),
      `states of ${alert}`,
    ).toEqual(reference.map(({ state }) => state));
    for (const [index, { previousMs, timeMs }] of changes.entries()) {
      expect(reference[index]?.timeMs, `time of ${alert}`).toBeGreaterThanOrEqual(previousMs);
      expect(reference[index]?.timeMs, `time of ${alert}`).toBeLessThanOrEqual(timeMs + INTERVAL_MS);
    }
  }
  expect(ours.annotations).toEqual(theirs.annotations);

  const range = ['--gateway', system.url, '--start', String(start)];
  const { rules } = (await cli('rules', 'preview', 'Queue', ...range)) as {
    rules: { firings: { firedAtMs: number; resolvedAtMs: number }[] }[];
  };
  const previewed =
    rules[0]?.firings.flatMap(({ firedAtMs, resolvedAtMs }) => [firedAtMs, resolvedAtMs]) ?? [];
  const real = [...expected]
    .filter(([alert]) => alert.includes('oncall'))
    .sort(([a], [b]) => a.localeCompare(b))
    .flatMap(([, all]) => all.slice(-2));
  expect(real.map(({ timeMs }, at) => Math.abs(timeMs - (previewed[at] ?? 0)) <= INTERVAL_MS)).toEqual([
    true,
    true,
    true,
    true,
  ]);
});

test('a broken rule is listed, and survives backup and restore', async () => {
  const url = `${system.configSync}/api/v1/config/alert-rules/legacy`;
  const value = { expression: 'load is high', severity: 'info' };
  expect((await send('PUT', url, value)).status).toBe(400);
  await send('PUT', `${url}?allowBroken=true`, value);
  await expect.poll(() => healthOf('legacy'), WAIT).toBe('err');
  await cli('store', 'backup', join(folder, 'backup'));
  await cli('rules', 'delete', 'legacy');
  await cli('store', 'restore', join(folder, 'backup'));
  const broken = expect.objectContaining({ key: 'legacy', state: 'broken' }) as unknown;
  expect(await cli('rules', 'list')).toMatchObject({ rules: expect.arrayContaining([broken]) });
});

test('10,000 rules of 1 KB are imported once, and not at all if one is invalid', async () => {
  const rules = Array.from({ length: 10_000 }, (_, index) => ({
    alert: `Many${index % 4_000}`,
    expr: `load1 > ${1_000 + (index % 3)}`,
    annotations: { description: 'The load of {{ $labels.instance }} is {{ $value }}. '.repeat(20) },
  }));
  const fileOf = (all: readonly object[]): string =>
    saved('many.yml', JSON.stringify({ groups: [{ name: 'many', interval: '1h', rules: all }] }));
  await expect(cli('rules', 'import', fileOf([...rules, { alert: 'Bad', expr: '(' }]))).rejects.toThrow(
    '1 error',
  );
  for (const action of ['created', 'unchanged'])
    expect(await cli('rules', 'import', fileOf(rules))).toMatchObject({
      rules: rules.map(() => ({ action })),
    });
  const count = async () => (await evaluated()).filter(({ name }) => name.startsWith('Many')).length;
  await expect.poll(count, WAIT).toBe(10_000);
}, 300_000);
