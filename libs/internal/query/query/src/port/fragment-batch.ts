/** The read `fragment`: a broker evaluates a part of a PromQL expression over some of its partitions. */
import type { InputPolicy } from '@ringwatch/alerting';
import type { EvaluateOptions } from '@ringwatch/promql';
import type { Fragment } from '@ringwatch/promql/internal';
import type { HostIds } from '../model/selector-hosts.ts';
import type { BatchCompleteness } from './batch-completeness.ts';

/** A PromQL query over the stored series. */
export interface StoredQuery extends Pick<EvaluateOptions, 'time'> {
  /** Restricts all selectors to these hosts. */
  readonly hostIds?: HostIds;
  /** `samples` selects only imported series. Default: `all`. */
  readonly sources?: 'all' | 'samples';
  /** Overrides `sources`. */
  readonly onlySelfReports?: boolean | undefined;
  readonly inputPolicy?: InputPolicy | undefined;
  readonly text: string;
  readonly lookbackMs: number;
  /** The host id patterns that the caller may read. Undefined: all hosts. */
  readonly scope: readonly string[] | undefined;
}

/** A part of a query that another broker runs. */
export interface RulePart {
  /** True if the query is a rule, whose parts wait for no other query either. */
  readonly isRule?: boolean | undefined;
}

export interface FragmentRequest extends StoredQuery, Fragment, RulePart {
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
