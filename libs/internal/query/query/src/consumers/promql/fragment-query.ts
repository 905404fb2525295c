/**
 * The replica's side of push-down, in its query thread. The evaluation reads its partitions as any query
 * does, so it uses the head, and scans another replica if this one is behind or lacks history.
 */
import { Fault } from '@ringwatch/kernel';
import { evaluateFragment, type FragmentSink } from '@ringwatch/promql/internal';
import { TOO_LARGE, type FragmentQuery, type FragmentResult } from '../../port/fragment-batch.ts';
import type { QueryContext } from '../../sources/query-context.ts';
import { RowWriter } from '../push-down/row-codec.ts';
import { SelectedTargets } from '../push-down/selected-targets.ts';
import { parseCached } from './parse-cache.ts';
import { StoredSeries } from './select-series.ts';

/** Fragments have slots of their own, so each may use only this part of a query's memory. */
const MEMORY_PART = 1 / 4;
const ROW_WORK = 100;

export async function runFragmentQuery(query: FragmentQuery, whole: QueryContext): Promise<FragmentResult> {
  const { partitions, hasAliases, stepsMax, bytesMax } = query;
  const limits = { ...whole.limits, stepsMax, memoryBytesMax: whole.limits.memoryBytesMax * MEMORY_PART };
  const context = whole.with({ partitions, hasAliases, limits });
  const targets = new SelectedTargets();
  const expression = parseCached(query.text);
  const source = new StoredSeries(context, query.scope, {
    ...query,
    expression,
    onTruncated: (hostId) => targets.truncatedHosts.add(hostId),
    onSplittable: targets.addSplittable,
    onSelected: query.needsOwners ? targets.addOwner : undefined,
  });
  const rows = new RowWriter();
  const sink: FragmentSink = {
    expect(bytes) {
      context.checkMemory(bytes);
      if (bytes <= bytesMax) return;
      const detail = `the result of a fragment has ${bytes} bytes, and the limit is ${bytesMax}`;
      throw new Fault('out_of_range', detail, { reason: TOO_LARGE });
    },
    write(row) {
      rows.write(row);
      return context.checkpoint(ROW_WORK + row.values.length);
    },
  };
  const { time, lookbackMs } = query;
  const options = { ...context.evaluationOptions, source, time, lookbackMs };
  const annotations = await evaluateFragment(expression, query, options, sink);
  return {
    ...source.annotate(annotations),
    pieces: rows.finish(),
    targets: targets.encode(),
    series: context.seriesRead,
    samples: context.samplesRead,
    gaps: context.gaps,
    stalenessMs: context.stalenessMs,
  };
}
