/** The query `federate`, whose result has the current float samples in Prometheus' text format. */
import type { QueryRequest } from '@ringwatch/contracts';
import { compareText, formatSampleValue, METRIC_NAME, type Labels } from '@ringwatch/promql';
import { parseMatchers } from '@ringwatch/promql/internal';
import type { QueryContext } from '../../sources/query-context.ts';
import { selectLatest, type LatestSample } from './latest-samples.ts';
import { parseSelectors } from './parse-selectors.ts';
import { PieceBuffer } from './piece-buffer.ts';

const LINE_WORK = 200;
/** The characters that a name may have only in quotes. */
const METRIC_SPECIALS = /^\d|[^\w:]/gu;
const LABEL_SPECIALS = /^\d|\W/gu;

type FormatName = (name: string, specials: RegExp) => string;

/** `request.name` is the client's escaping scheme. @throws {Fault} for an invalid selector, or at a limit. */
export async function runFederation(request: QueryRequest, context: QueryContext): Promise<Uint8Array[]> {
  const samples = await selectLatest(context, {
    selectors: await parseSelectors(context, request.selectors, parseMatchers),
    endMs: Math.round(request.endMs ?? context.nowMs()),
    scope: request.onlyHosts?.patterns,
  });
  const formatName = request.name === 'allow-utf-8' ? quoteSpecials : replaceSpecials;
  const out = new PieceBuffer((bytes) => context.checkMemory(bytes));
  for (const [metric, family] of groupByMetric(samples, formatName)) {
    out.writeText(`# TYPE ${metric} untyped\n`);
    for (const { labels, value, timeMs } of family) {
      out.writeText(`${formatSeries(metric, labels, formatName)} ${formatSampleValue(value)} ${timeMs}\n`);
      await context.checkpoint(LINE_WORK);
    }
  }
  return out.finish();
}

/** Label order does not keep a metric together, because capital letters precede `__name__`. */
function groupByMetric(
  samples: readonly LatestSample[],
  formatName: FormatName,
): Map<string, LatestSample[]> {
  const families = new Map<string, LatestSample[]>();
  for (const sample of samples) {
    const metric = formatName(sample.labels[METRIC_NAME] ?? '', METRIC_SPECIALS);
    families.getOrInsert(metric, []).push(sample);
  }
  return families;
}

function formatSeries(metric: string, labels: Labels, formatName: FormatName): string {
  const values = new Map<string, string>();
  for (const name of Object.keys(labels).sort(compareText)) {
    if (name === METRIC_NAME) continue;
    const formatted = formatName(name, LABEL_SPECIALS);
    // Underscores can make two names equal, and a repeated label would fail the whole scrape.
    const earlier = values.has(formatted) ? `${values.get(formatted)};` : '';
    values.set(formatted, `${earlier}${labels[name]}`);
  }
  // With `honor_labels`, the empty label keeps the scraper from adding the gateway's address.
  if (!values.has('instance')) values.set('instance', '');
  const pairs = Array.from(values, ([name, value]) => `${name}=${quote(value)}`).join(',');
  return metric.startsWith('"') ? `{${metric},${pairs}}` : `${metric}{${pairs}}`;
}

function quoteSpecials(name: string, specials: RegExp): string {
  return name.search(specials) < 0 ? name : quote(name);
}

function replaceSpecials(name: string, specials: RegExp): string {
  return name.replaceAll(specials, '_');
}

function quote(text: string): string {
  return `"${text.replaceAll(/["\\]/g, '\\$&').replaceAll('\n', '\\n')}"`;
}
