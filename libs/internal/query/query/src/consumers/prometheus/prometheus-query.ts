/** Runs a request of the Prometheus API in the query thread. */
import { PATTERNS_MAX } from '@ringwatch/access';
import type { QueryEnd, QueryRequest } from '@ringwatch/contracts';
import { Fault } from '@ringwatch/kernel';
import { format, parse, parseSelector, type QueryResult, type Series } from '@ringwatch/promql';
import { treeJsonOf } from '@ringwatch/promql/internal';
import type { QueryContext } from '../../sources/query-context.ts';
import type { StepRange } from '../cache/range-plan.ts';
import type { ResultCache } from '../cache/result-cache.ts';
import { rankChanges } from '../changes/rank-changes.ts';
import { tsdbStatus } from '../listings/cardinality.ts';
import { listMetadata } from '../listings/metadata-listing.ts';
import { listLabelNames, listLabelValues, listSeries } from '../listings/series-listings.ts';
import { evaluateStored, LOOKBACK_MS } from '../promql/evaluate-stored.ts';
import { parseCached } from '../promql/parse-cache.ts';
import { runFederation } from './federation.ts';
import { describeGaps, END_OF_TIME } from './gap-warnings.ts';
import { underestimateJson } from './histogram-json.ts';
import { parseSelectors } from './parse-selectors.ts';
import { runRemoteRead } from './remote-read.ts';
import { JsonWriter } from './result-json.ts';
import { listSampleHosts, writeSamples } from './sample-export.ts';
import { writeTargetMetadata } from './target-metadata.ts';

export interface PrometheusResult {
  /** The JSON of the response's `data`, or a whole body in another format, in pieces of about 256 KiB. */
  readonly data: readonly Uint8Array[];
  readonly end: QueryEnd;
}

export const SELECTORS_MAX = 10_000;
const TRUNCATED = 'results truncated due to limit';
const WITHOUT_REPORTS = 'the series of reports are not counted; add reports=true to count them';

interface Run {
  readonly request: QueryRequest;
  readonly context: QueryContext;
  readonly resultCache: ResultCache | undefined;
  readonly out: JsonWriter;
  readonly warnings: string[];
  readonly infos: string[];
  isSampledFallback?: boolean;
}

/** @throws {Fault} as the rpc `MonitorService.Query` describes. */
export async function runPrometheusQuery(
  request: QueryRequest,
  context: QueryContext,
  resultCache?: ResultCache,
): Promise<PrometheusResult> {
  const patterns = request.onlyHosts?.patterns.length ?? 0;
  if (patterns > PATTERNS_MAX)
    throw invalid(`the query has ${patterns} host patterns, and the limit is ${PATTERNS_MAX}`);
  if (request.selectors.length > SELECTORS_MAX)
    throw invalid(`the query has ${request.selectors.length} selectors (limit ${SELECTORS_MAX}); split it`);
  for (const time of [request.startMs, request.endMs, request.stepMs, request.lookbackMs])
    if (time !== undefined && !Number.isFinite(time)) throw invalid(`a time of the query is ${time}`);
  const run: Run = { request, context, resultCache, out: new JsonWriter(context), warnings: [], infos: [] };
  const data = await runKind(run);
  const { gaps, stalenessMs } = context;
  const completeness = { partial: gaps.length > 0, missing: gaps, stalenessMs };
  const warnings = [...describeGaps(gaps), ...run.warnings];
  const { infos, isSampledFallback } = run;
  return { data, end: { warnings, infos, completeness, ...(isSampledFallback && { isSampledFallback }) } };
}

async function runKind(run: Run): Promise<Uint8Array[]> {
  const { request, context, out } = run;
  const { kind, expression } = request;
  if (kind === 'remote_read') {
    const { data, isSampledFallback } = await runRemoteRead(request, context);
    run.isSampledFallback = isSampledFallback;
    return data;
  }
  if (kind === 'federate') return runFederation(request, context);
  if (kind === 'query' || kind === 'query_range') await runExpression(run);
  else if (kind === 'format_query') out.write(JSON.stringify(format(parse(expression))));
  else if (kind === 'parse_query') out.write(JSON.stringify(treeJsonOf(parse(expression))));
  else if (kind === 'changes') out.write(JSON.stringify(await rankChanges(request, context)));
  else if (kind === 'target_metadata') await writeTargetMetadata(request, context, out);
  else await runListing(run);
  return out.finish();
}

async function runExpression(run: Run): Promise<void> {
  const startMs = performance.now();
  const { value, warnings, infos } = await evaluateRequest(run);
  run.warnings.push(...warnings);
  run.infos.push(...infos);
  const shown = 'series' in value ? { ...value, series: truncate(run, value.series) } : value;
  const stats = {
    timings: { evalTotalTime: (performance.now() - startMs) / 1_000 },
    samples: { totalQueryableSamples: run.context.samplesRead },
  };
  const encode = (): Promise<void> => run.out.writeValue(shown, run.request.stats ? stats : undefined);
  await (run.context.profile?.encoding(encode) ?? encode());
}

function evaluateRequest({ request, context, resultCache }: Run): Promise<QueryResult> {
  const { hasAliases } = context;
  const scope = request.onlyHosts?.patterns;
  const lookbackMs = request.lookbackMs > 0 ? Math.round(request.lookbackMs) : LOOKBACK_MS;
  const evaluateAt = (time: number | StepRange): Promise<QueryResult> => {
    const onResult = request.limit === 0 ? watchResponseSize(context) : undefined;
    return evaluateStored(
      { text: request.expression, time, lookbackMs, scope },
      context,
      undefined,
      onResult,
    );
  };
  const endMs = Math.round(request.endMs ?? Date.now());
  if (request.kind === 'query') return evaluateAt(endMs);
  const range = { startMs: Math.round(request.startMs ?? endMs), endMs, stepMs: Math.round(request.stepMs) };
  if (resultCache !== undefined && request.noCache !== true && request.stats !== true) {
    const expression = parseCached(request.expression);
    const query = { ...range, text: request.expression, expression, lookbackMs, scope, hasAliases };
    return resultCache.evaluate(query, context, evaluateAt);
  }
  context.profile?.bypassResultCache(resultCache ? 'the request disables caching' : 'the cache is off');
  return evaluateAt(range);
}

/** The JSON of a histogram is several times its size in memory, so it is charged before it is encoded. */
function watchResponseSize(context: QueryContext): (series: Series) => void {
  let bytes = 0;
  return ({ histograms }) => {
    if (histograms === undefined) return;
    for (const histogram of histograms) if (histogram !== undefined) bytes += underestimateJson(histogram);
    context.checkMemory(bytes);
  };
}

async function runListing(run: Run): Promise<void> {
  const { request, context, out } = run;
  const { kind, name, limit } = request;
  const scope = request.onlyHosts?.patterns;
  const selectors = await parseSelectors(context, request.selectors, parseSelector);
  const query = {
    selectors: selectors.length === 0 ? [[]] : selectors,
    startMs: Math.max(0, request.startMs ?? 0),
    endMs: Math.min(END_OF_TIME * 1_000, request.endMs ?? Infinity),
    scope,
  } as const;
  switch (kind) {
    case 'series':
      if (selectors.length === 0) throw invalid('no match[] parameter provided');
      return out.writeList(truncate(run, await listSeries(context, query, limit || Infinity)));
    case 'labels':
      return out.writeList(truncate(run, await listLabelNames(context, query)));
    case 'label_values':
      return out.writeList(truncate(run, await listLabelValues(context, query, name)));
    case 'metadata': {
      const entries = await listMetadata(context, { name, scope, endMs: END_OF_TIME * 1_000 });
      const shown = entries
        .slice(0, limit || undefined)
        .map(([metric, descriptions]) => [
          metric,
          descriptions.slice(0, request.limitPerMetric || undefined),
        ]);
      return out.write(JSON.stringify(Object.fromEntries(shown)));
    }
    case 'sample_hosts':
      return out.write(JSON.stringify(await listSampleHosts(request, context)));
    case 'samples':
      return writeSamples(request, context, out);
    case 'tsdb_status':
      if (request.withReports !== true) run.infos.push(WITHOUT_REPORTS);
      return out.write(JSON.stringify(await tsdbStatus(context, scope, limit, request.withReports)));
  }
  if (kind === '') throw new Fault('invalid_argument', 'the query has no kind; set `kind`');
  throw new Fault('unimplemented', `this broker has no query of the kind ${JSON.stringify(kind)}`);
}

function truncate<T>({ request: { limit }, warnings }: Run, items: readonly T[]): readonly T[] {
  if (limit === 0 || items.length <= limit) return items;
  warnings.push(TRUNCATED);
  return items.slice(0, limit);
}

function invalid(detail: string): Fault {
  return new Fault('invalid_argument', detail, { reason: 'query_invalid' });
}
