/** `promtool test rules` expands seeded templates with Go, and compares the result with that of ringwatch. */
// @module-tag prometheus
// @module-tag victoria-metrics
import { spawnSync } from 'node:child_process';
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { compileTemplate } from '@ringwatch/alerting';
import { randomBelow } from '@ringwatch/kernel';
import { SeededRandom } from '@ringwatch/kernel/fake';
import { formatSampleValue } from '@ringwatch/promql';
import { expect, onTestFinished, test } from 'vitest';
import { programs, programsNote } from '../prometheus/reference-programs.ts';

const [SEED, FORMATS, VALUES] = [1, 300, 60];
const EDGES = [
  0, 1, -1, 0.5, 2.5, 0.125, 59.9999, 60, 999.95, 1_000, 1_024, 86_400, 1e6, 1e21, 1e-5, 5e-324, 1e308,
];
const random = new SeededRandom(SEED);
const pick = <T>(items: readonly T[]): T => items[randomBelow(random, items.length)] as T;

function randomPrintf(): string {
  const flags = pick(['', '', '+', '-', '0', ' ', '+0', '-0', '+ ']);
  const size = pick(['', '', '3', '12']) + pick(['', '', '.', '.0', '.1', '.2', '.4', '.20']);
  const operand = pick(['$value', '$value', '.Value', '$labels.text', '$labels', '-42', '$value 0', '']);
  const verb = pick(Array.from(operand === '-42' ? 'vsdf' : 'vsqdeEfFgG'));
  return `{{ printf "<%${flags}${size}${verb}>${pick(['', '%%', '%'])}" ${operand} }}`;
}

function randomValue(): number {
  return (
    (pick([1, -1]) * randomBelow(random, 1_000_000) * 10 ** (randomBelow(random, 30) - 18)) / pick([1, 8, 3])
  );
}

test.skipIf(programs.reason)(`templates print what Go prints (seed ${SEED}, ${programsNote})`, () => {
  if (programs.reason !== undefined) throw new Error(programs.reason);
  const values = [...EDGES, Number.NaN, Infinity, -Infinity, ...Array.from({ length: VALUES }, randomValue)];
  const functions = ['', '1024', 'Duration', 'Percentage', 'Timestamp'].map(
    (name) => `{{ $value | humanize${name} }}`,
  );
  const others = ['{{ $value }}', 'a {{- $labels.absent -}} b {{/* c */}}', '{{ humanize $labels.index }}'];
  const texts = [...functions, ...others, ...Array.from({ length: FORMATS }, randomPrintf)];
  const rules = texts.map((text, at) => {
    // Beyond these bounds both report an error, in different words.
    const expr = /Duration|Timestamp/.test(text) ? 'm > -9e9 < 9e9' : 'm';
    return { alert: `T${at}`, expr, annotations: { text } };
  });
  const samples = values.map((value, index) => ({
    value,
    labels: { index: String(index), text: 'é "x"\t😀' },
  }));
  const expectations = rules.map(({ alert, expr, annotations }) => ({
    eval_time: '0m',
    alertname: alert,
    exp_alerts: samples
      .filter(({ value }) => expr === 'm' || Math.abs(value) < 9e9)
      .map(({ labels, value }) => ({
        exp_labels: labels,
        exp_annotations: {
          text: compileTemplate(annotations.text)({ labels: { __name__: 'm', ...labels }, value }),
        },
      })),
  }));
  const series = samples.map(({ labels, value }) => ({
    series: `m{index="${labels.index}",text=${JSON.stringify(labels.text)}}`,
    values: formatSampleValue(value),
  }));
  const cwd = mkdtempSync(join(tmpdir(), 'ringwatch-templates-'));
  onTestFinished(() => rmSync(cwd, { recursive: true }));
  const tests = [{ interval: '1m', input_series: series, alert_rule_test: expectations }];
  writeFileSync(join(cwd, 'rules.yml'), JSON.stringify({ groups: [{ name: 'templates', rules }] }));
  writeFileSync(join(cwd, 'test.yml'), JSON.stringify({ rule_files: ['rules.yml'], tests }));
  const { stdout, stderr } = spawnSync(programs.paths.promtool, ['test', 'rules', 'test.yml'], {
    cwd,
    encoding: 'utf8',
  });
  expect((stdout + stderr).slice(0, 20_000).trim()).toBe('SUCCESS');
});
