/** The result of decoding one request of any input format. */
import type { Fault } from '@ringwatch/kernel';
import type { MetricMetadata } from './metric-metadata.ts';
import type { SampleBatch } from './sample-batch.ts';

/** Kinds of data that a request may contain, but that ringwatch does not store. */
export type UnsupportedKind = 'native_histogram' | 'exemplar' | 'delta';

export interface SampleRequest {
  /** Samples with well-formed keys. Their hosts, sizes and timestamps are not checked yet. */
  readonly batch: SampleBatch;
  readonly metadata: readonly MetricMetadata[];
  /** The samples of malformed series, and the fault of the first such series. */
  readonly invalid: { readonly count: number; readonly first: Fault } | undefined;
  readonly unsupported: Readonly<Partial<Record<UnsupportedKind, number>>>;
}
