import { parse } from '@ringwatch/promql';
import { expect, test } from 'vitest';
import {
  interpolateQuery,
  readDashboardFile,
  resolveVariables,
  scopeOf,
  withMacros,
  type Panel,
  type Scope,
} from './index.ts';
import { CORPUS_DIR, importJson, readCorpus } from './samples.suite.ts';

const TIMING = { start: 0, end: 3_600, step: 15, scrapeInterval: 15 };

/**
 * Finds the panels without the converter: a panel has an expression, and names no Loki data source. Each
 * title gets a number, by which the panel and its notes are found after the import.
 */
function numberPrometheusPanels(text: string): { source: unknown; titles: string[] } {
  const titles: string[] = [];
  const source: unknown = JSON.parse(text, (_, value) => {
    const targets: { expr?: string; datasource?: unknown }[] = Array.isArray(value?.targets)
      ? value.targets
      : [];
    const isPrometheus = targets.some(
      ({ expr, datasource }) => expr && !/loki/i.test(JSON.stringify([datasource, value.datasource])),
    );
    if (!isPrometheus) return value;
    const title = `#${titles.length} ${value.title}`;
    titles.push(title);
    return { ...value, title };
  });
  return { source, titles };
}

function hasValidQueries({ queries = [] }: Panel, scope: Scope): boolean {
  try {
    return queries.map(({ expr }) => parse(interpolateQuery(expr, scope))).length > 0;
  } catch {
    return false;
  }
}

test.skipIf(!CORPUS_DIR)('every published dashboard imports, and its Prometheus panels convert', async () => {
  const files = readCorpus();
  const counts = { total: 0, valid: 0, lossless: 0 };
  const causes = new Map<string, number>();
  for (const { name, bytes } of files) {
    expect(readDashboardFile(bytes, name).dashboards).toHaveLength(1);
    const { source, titles } = numberPrometheusPanels(bytes.toString());
    const { dashboard, notes } = importJson(source);
    const resolved = await resolveVariables(dashboard.variables ?? [], new Map(), TIMING, async () => ['a']);
    const scope = withMacros(scopeOf(resolved), TIMING);
    const panels = dashboard.rows.flatMap((row) => row.panels);
    for (const title of titles) {
      const isValid = panels.some((panel) => panel.title === title && hasValidQueries(panel, scope));
      const losses = notes.filter(({ place }) => place === `panel "${title}"`).map(({ message }) => message);
      if (!isValid && losses.length === 0) losses.push(`invalid query in ${name}`);
      for (const loss of losses) causes.set(loss, (causes.get(loss) ?? 0) + 1);
      counts.total++;
      if (isValid) counts.valid++;
      if (losses.length === 0) counts.lossless++;
    }
  }
  const largest = [...causes].sort(([, a], [, b]) => b - a).slice(0, 10);
  console.log(`Prometheus panels of ${files.length} dashboards:`, counts, new Map(largest));
  expect(counts.valid / counts.total).toBeGreaterThanOrEqual(0.95);
  expect(counts.lossless / counts.total).toBeGreaterThanOrEqual(0.95);
});
