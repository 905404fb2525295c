/** Replays a draft of an alerting rule over past data, as `ringwatch rules preview` does. */
import { checkRuleDocument, previewRule, ruleOf, type PreviewSeries } from '@ringwatch/alerting';
import { Fault } from '@ringwatch/kernel';
import { listSamples, seriesOfResult, type QueryData } from '@ringwatch/kernel/text';
import { parseSampleValue } from '@ringwatch/promql';
import type { PreviewBody, PreviewResponse } from './preview-schemas.ts';

/** Runs a request of the Prometheus endpoint `query_range`. */
export type QueryRange = (
  form: URLSearchParams,
) => Promise<{ readonly data: QueryData; readonly warnings?: readonly string[] }>;

/** The replay of one query's result blocks the event loop, so its size is limited. */
const SERIES_MAX = 100;
const FIRINGS_RETURNED_MAX = 100;

/** @throws {Fault} `invalid_argument` for an invalid rule, `out_of_range` at a limit; and query errors. */
export async function previewAlert(
  { start, end, ...fields }: PreviewBody,
  queryRange: QueryRange,
): Promise<Omit<PreviewResponse, 'mayCreate'>> {
  // The empty label keeps the severity out of the labels of the firings.
  const document = { ...fields, severity: 'warning', labels: { severity: '' } } as const;
  checkRuleDocument(document);
  const rule = ruleOf('Preview', document, { builtIn: [] });
  const warnings = new Set<string>();
  const range = { startMs: start * 1_000, endMs: end * 1_000 };
  const preview = await previewRule(rule, range, async ({ startMs, endMs }, stepMs) => {
    const form = new URLSearchParams({
      query: rule.expression,
      start: String(startMs / 1_000),
      end: String(endMs / 1_000),
      step: String(stepMs / 1_000),
      limit: String(SERIES_MAX + 1),
    });
    const response = await queryRange(form);
    for (const warning of response.warnings ?? []) warnings.add(warning);
    return decodeSeries(response.data);
  });
  if (preview.failures !== undefined)
    warnings.add(`${preview.failures.count} of the evaluations failed: ${preview.failures.detail}`);
  const firings = preview.firings.slice(-FIRINGS_RETURNED_MAX).map((firing) => {
    const { alertname: _, ...labels } = firing.labels;
    return { ...firing, labels };
  });
  return { stepMs: preview.stepMs, total: preview.firings.length, firings, warnings: [...warnings] };
}

function decodeSeries(data: QueryData): PreviewSeries[] {
  const series = seriesOfResult(data);
  if (series.length > SERIES_MAX) {
    const remedy = 'narrow the condition, or use "ringwatch rules preview"';
    const detail = `cannot preview the rule: more than ${SERIES_MAX} series meet its condition; ${remedy}`;
    throw new Fault('out_of_range', detail, { reason: 'preview_limit' });
  }
  return series.map((one) => ({
    labels: one.metric,
    points: listSamples(one, ({ count }) => count).map(
      ([seconds, text]) => [seconds * 1_000, parseSampleValue(text) ?? Number.NaN] as const,
    ),
  }));
}
