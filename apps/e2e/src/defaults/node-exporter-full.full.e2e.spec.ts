/** The published dashboard, on a real node exporter that Prometheus forwards, and on the agent. */
// @module-tag chromium
// @module-tag prometheus
// @module-tag node-exporter
import { readFileSync } from 'node:fs';
import { hostname } from 'node:os';
import { afterAll, expect, onTestFinished, test } from 'vitest';
import { startNodeExporter, startPrometheus } from '../../../../tools/services/index.mjs';
import { request } from '../json-request.ts';
import { accessibilityProblems } from '../page/accessibility.ts';
import { importOnPage, IS_DRAWN, NODE_EXPORTER_FULL, panelOf, valuesOf } from '../page/saved-dashboard.ts';
import { openContext, sharedSystem, stopShared } from './default-system.ts';

const WAIT = { timeout: 120_000, interval: 500 };

interface GrafanaPanel {
  type: string;
  title: string;
  targets: { expr: string; hide?: boolean }[];
}

async function valuesAt(url: string, query: string, time = Date.now() / 1_000): Promise<number[]> {
  const response = await request(`${url}/api/v1/query?time=${time}&query=${encodeURIComponent(query)}`);
  return (response as { data: { result: { value: string[] }[] } }).data.result.map(({ value }) =>
    Number(value[1]),
  );
}

afterAll(stopShared);

test.skipIf(!NODE_EXPORTER_FULL)(
  "the first screen shows Prometheus' values, and the agent fills it too",
  async () => {
    const system = await sharedSystem();
    const exporter = await startNodeExporter();
    if (exporter.reason !== undefined) throw new Error(exporter.reason);
    onTestFinished(() => exporter.stop());
    const target = { targets: [new URL(exporter.url).host], labels: { instance: 'exporter:9100' } };
    const configuration = JSON.stringify({
      scrape_configs: [{ job_name: 'node', scrape_interval: '3s', static_configs: [target] }],
      remote_write: [{ url: `${system.broker}/api/v1/write` }],
    });
    const prometheus = await startPrometheus({ configuration });
    if (prometheus.reason !== undefined) throw new Error(prometheus.reason);
    onTestFinished(() => prometheus.stop());
    await expect
      .poll(() => valuesAt(`${system.url}prometheus`, 'count_over_time(up{job="node"}[5m]) > 14'), WAIT)
      .toHaveLength(1);

    const file = readFileSync(NODE_EXPORTER_FULL!);
    const panels = (JSON.parse(file.toString()).panels as GrafanaPanel[]).filter(
      ({ type }) => type !== 'row',
    );
    const page = await (await openContext({ viewport: { width: 1440, height: 1000 } })).newPage();
    expect(await importOnPage(page, system.url, file)).toContain('125 of 125 panels');
    const end = Math.floor(Date.now() / 15_000 - 1) * 15;
    const open = async (job: string): Promise<void> => {
      await page.goto(
        `${system.url}dashboards/node-exporter-full?from=${end - 300}&to=${end}&var-job=${job}`,
      );
      await expect.poll(() => page.evaluate(IS_DRAWN), WAIT).toBe(true);
    };
    await open('node');
    expect(panels).toHaveLength(15);
    for (const { type, title, targets } of panels) {
      const expressions = targets
        .filter(({ hide }) => !hide)
        .map(({ expr }) =>
          expr
            .replaceAll('$node', 'exporter:9100')
            .replaceAll('$job', 'node')
            .replaceAll('$__rate_interval', '1m'),
        );
      const expected = (
        await Promise.all(expressions.map((expr) => valuesAt(prometheus.url, expr, end)))
      ).flat();
      if (type === 'timeseries') {
        const plot = panelOf(page, title).locator('.u-over');
        await plot.hover({ position: { x: (await plot.boundingBox())!.width - 2, y: 20 } });
        await page.getByRole('tooltip').waitFor();
        expected.sort((a, b) => b - a);
      }
      const rounded = (values: number[]) => [title, ...values.map((value) => value.toPrecision(8))];
      await expect.poll(async () => rounded(await valuesOf(page, title))).toEqual(rounded(expected));
    }
    await page.mouse.move(0, 0);
    expect(await accessibilityProblems(page)).toEqual([]);
    // A machine without swap or pressure information leaves the same panels empty for both sources.
    const emptyPanels = () => page.locator('.panel:not(:has(data, canvas)) h3').allTextContents();
    const empty = await emptyPanels();
    expect(empty.length).toBeLessThanOrEqual(2);
    await open('ringwatch');
    expect(await page.getByLabel('Instance').inputValue()).toBe(hostname());
    expect(empty).toEqual(expect.arrayContaining(await emptyPanels()));
  },
  300_000,
);
