import { readdirSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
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

const CORPUS = process.env['ECOSYSTEM_DIR'];
const TIMING = { start: 0, end: 3_600, step: 15, scrapeInterval: 15 };

/** Counts without the converter: a panel has an expression, and names no Loki data source. */
function countPrometheusPanels(text: string): number {
  let count = 0;
  JSON.parse(text, (_, value) => {
    const targets: { expr?: string; datasource?: unknown }[] = Array.isArray(value?.targets)
      ? value.targets
      : [];
    if (
      targets.some(
        ({ expr, datasource }) => expr && !/loki/i.test(JSON.stringify([datasource, value.datasource])),
      )
    )
      count++;
    return value;
  });
  return count;
}

function hasValidQueries({ queries = [] }: Panel, scope: Scope): boolean {
  try {
    return queries.map(({ expr }) => parse(interpolateQuery(expr, scope))).length > 0;
  } catch {
    return false;
  }
}

test.skipIf(!CORPUS)(
  'every published dashboard imports, and 95 % of the Prometheus panels give valid PromQL',
  { timeout: 60_000 },
  async () => {
    const entries = readdirSync(join(CORPUS!, 'dashboards'), { recursive: true, withFileTypes: true });
    const files = entries.filter((entry) => entry.isFile() && entry.name !== 'LICENSE');
    let total = 0;
    let converted = 0;
    for (const { parentPath, name } of files) {
      const bytes = readFileSync(join(parentPath, name));
      const { rows, variables = [] } = readDashboardFile(bytes, name).dashboard;
      const resolved = await resolveVariables(variables, new Map(), TIMING, async () => ['a']);
      const scope = withMacros(scopeOf(resolved), TIMING);
      const expected = countPrometheusPanels(bytes.toString());
      total += expected;
      converted += Math.min(
        expected,
        rows.flatMap(({ panels }) => panels).filter((panel) => hasValidQueries(panel, scope)).length,
      );
    }
    console.log(`${files.length} dashboards: ${converted} of ${total} Prometheus panels convert`);
    expect(converted / total).toBeGreaterThanOrEqual(0.95);
  },
);
