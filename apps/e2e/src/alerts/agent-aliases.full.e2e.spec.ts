/** Node Exporter Full and the published host alerts, on a default system whose only source is its agent. */
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { afterAll, beforeAll, expect, test, vi } from 'vitest';
import { openNodeExporterFull, type Panel } from '../prometheus/node-exporter-full.ts';
import { promql } from './instant-query.ts';
import { configure } from '../chaos/configuration.ts';
import { launch, stopLaunchers, type Launched } from '../launcher.ts';
import { corpusFolder } from '../reference/host-rules.ts';

const WAIT = { timeout: 90_000, interval: 500 };
const FIRST_SCREEN_PANELS = 15;

let system: Launched;
const hasData = async (query: string) => (await promql(system.url, query)).length > 0;
const readCorpus = (path: string) => readFileSync(join(corpusFolder as string, path), 'utf8');

beforeAll(async () => {
  system = await launch('--demo', '0');
  await vi.waitUntil(() => hasData('count_over_time(node_uname_info[1m]) > 3'), WAIT);
});

afterAll(stopLaunchers);

test.skipIf(corpusFolder === undefined)(
  'the variables, the first screen and at least 70 panels of Node Exporter Full have data',
  async () => {
    const { panels, choices } = await openNodeExporterFull(
      corpusFolder as string,
      `${system.url}prometheus`,
      '1m',
    );
    for (const values of choices) expect(values).toHaveLength(1);
    const filled = new Set<Panel>();
    for (const panel of panels)
      for (const { expr } of panel.targets ?? []) if (await hasData(expr)) filled.add(panel);
    console.info(`${filled.size} of ${panels.length} panels have data`);
    expect(
      panels
        .slice(0, FIRST_SCREEN_PANELS)
        .filter((panel) => !filled.has(panel))
        .map(({ title }) => title),
    ).toEqual([]);
    expect(filled.size).toBeGreaterThanOrEqual(70);
  },
);

test.skipIf(corpusFolder === undefined)(
  'at least 22 published host alerts have all their series',
  async () => {
    const file = readCorpus(
      'rules/samber+awesome-prometheus-alerts/dist/rules/host-and-hardware/node-exporter.yml',
    );
    const expressions = file.match(/expr: .*/g) ?? [];
    let complete = 0;
    for (const expression of expressions) {
      const found = await Promise.all((expression.match(/node_\w+(?:\{[^}]*\})?/g) ?? []).map(hasData));
      if (found.length > 0 && !found.includes(false)) complete++;
    }
    console.info(`${complete} of ${expressions.length} alerts have their series`);
    expect(complete).toBeGreaterThanOrEqual(22);
  },
);

test('the setting turns the aliases off', async () => {
  await configure({ http: system.configSync }, 'brokers/settings', { nodeExporterAliases: false });
  await expect.poll(() => hasData('absent(node_load1) and on () load1'), WAIT).toBe(true);
});
