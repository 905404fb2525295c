/** The read `fragment`: a broker evaluates a part of a PromQL expression over some of its partitions. */
import { Fault } from '@ringwatch/kernel';
import type { EvaluateOptions } from '@ringwatch/promql';
import type { Fragment } from '@ringwatch/promql/internal';
import type { LocalRead } from '../port/local-reader.ts';
import type { BatchCompleteness } from '../port/partition-reader.ts';
import type { SourceOptions } from '../promql/select-series.ts';

/** A PromQL query over the stored series. */
export interface StoredQuery
  extends
    Pick<EvaluateOptions, 'time'>,
    Pick<SourceOptions, 'hostIds' | 'sources' | 'onlySelfReports' | 'inputPolicy'> {
  readonly text: string;
  readonly lookbackMs: number;
  /** The host id patterns that the caller may read. Undefined: all hosts. */
  readonly scope: readonly string[] | undefined;
}

export interface FragmentRequest extends StoredQuery, Fragment {
  /** The coordinator's setting and limit, which may differ from the replica's. */
  readonly hasAliases: boolean;
  readonly stepsMax: number;
  /** A larger result is declined with {@link TOO_LARGE}. */
  readonly bytesMax: number;
  /** Whether the result must name the selected hosts and targets. */
  readonly needsOwners: boolean;
  readonly explain: boolean;
  /** The read itself waits for no read index, because the evaluation does. */
  readonly allowsStale: true;
}

export interface FragmentQuery extends FragmentRequest {
  readonly partitions: readonly number[];
}

export interface FragmentResult extends BatchCompleteness {
  /** The rows, as `RowWriter` encodes them. */
  readonly pieces: readonly Uint8Array[];
  /** As `SelectedTargets` encodes them. */
  readonly targets: Uint8Array;
  readonly warnings: readonly string[];
  readonly infos: readonly string[];
  /** The series and samples that count towards the query's limits. */
  readonly series: number;
  readonly samples: number;
  readonly explanation?: string;
}

/** A call has one batch. The batch that names unreachable partitions has neither optional field. */
export interface FragmentBatch extends BatchCompleteness {
  readonly result?: FragmentResult;
  /** The reason of the fault that ended the evaluation. */
  readonly declined?: string;
}

export const TOO_LARGE = 'fragment_too_large';

export type RunFragmentQuery = (query: FragmentQuery, signal: AbortSignal) => Promise<FragmentResult>;

/** A failed evaluation does not fail the call, because the broker can still serve scans. */
export async function* readFragment(
  request: FragmentRequest,
  { partitions, gaps, runFragment, signal }: LocalRead,
): AsyncGenerator<FragmentBatch> {
  if (runFragment === undefined) throw new Fault('unimplemented', 'this broker evaluates no fragments');
  try {
    const result = await runFragment({ ...request, partitions }, signal);
    yield { gaps, stalenessMs: 0, result };
  } catch (error) {
    signal.throwIfAborted();
    if (!(error instanceof Fault)) throw error;
    yield { gaps, stalenessMs: 0, declined: error.reason };
  }
}
