/**
 * The fields of OTLP's `ExportMetricsServiceRequest` that ringwatch reads. One table of fields drives the
 * protobuf decoder and the JSON decoder, so both return the same objects. Other fields are skipped.
 */

export interface ExportRequest {
  readonly resourceMetrics?: readonly ResourceMetrics[];
}

export interface ResourceMetrics {
  readonly resource?: { readonly attributes?: readonly KeyValue[] };
  readonly scopeMetrics?: readonly { readonly scope?: Scope; readonly metrics?: readonly Metric[] }[];
}

export interface Scope {
  readonly name?: string;
  readonly version?: string;
  readonly attributes?: readonly KeyValue[];
}

export interface KeyValue {
  readonly key?: string;
  readonly value?: AnyValue;
}

export interface AnyValue {
  readonly stringValue?: string;
  readonly boolValue?: boolean;
  readonly intValue?: bigint;
  readonly doubleValue?: number;
  readonly arrayValue?: { readonly values?: readonly AnyValue[] };
  readonly kvlistValue?: { readonly values?: readonly KeyValue[] };
  /** Base64. */
  readonly bytesValue?: string;
}

export const DATA_KINDS = ['gauge', 'sum', 'histogram', 'exponentialHistogram', 'summary'] as const;
export type DataKind = (typeof DATA_KINDS)[number];

export interface Metric extends Readonly<Partial<Record<DataKind, MetricData>>> {
  readonly name?: string;
  readonly description?: string;
  readonly unit?: string;
}

export interface MetricData {
  readonly dataPoints?: readonly DataPoint[];
  /** A position in {@link TEMPORALITIES}. */
  readonly aggregationTemporality?: number;
  readonly isMonotonic?: boolean;
}

/** The union of the fields of all kinds of data points. */
export interface DataPoint {
  readonly attributes?: readonly KeyValue[];
  readonly startTimeUnixNano?: bigint;
  readonly timeUnixNano?: bigint;
  readonly flags?: number;
  readonly exemplars?: readonly object[];
  readonly asDouble?: number;
  readonly asInt?: bigint;
  readonly count?: bigint;
  readonly sum?: number;
  readonly bucketCounts?: readonly bigint[];
  readonly explicitBounds?: readonly number[];
  readonly quantileValues?: readonly { readonly quantile?: number; readonly value?: number }[];
  readonly scale?: number;
  readonly zeroCount?: bigint;
  readonly zeroThreshold?: number;
  readonly positive?: ExponentialBuckets;
  readonly negative?: ExponentialBuckets;
}

export interface ExponentialBuckets {
  /** The index of the first bucket. */
  readonly offset?: number;
  readonly bucketCounts?: readonly bigint[];
}

export const TEMPORALITIES = ['UNSPECIFIED', 'DELTA', 'CUMULATIVE'] as const;

export type Scalar =
  | 'string'
  | 'bytes'
  | 'bool'
  | 'double'
  | 'uint32'
  | 'sint32'
  | 'temporality'
  | 'int64'
  | 'uint64'
  | 'fixed64'
  | 'sfixed64';

export type MessageName =
  | 'ExportRequest'
  | 'ResourceMetrics'
  | 'Resource'
  | 'ScopeMetrics'
  | 'Scope'
  | 'Metric'
  | 'Gauge'
  | 'Sum'
  | 'Histogram'
  | 'ExponentialHistogram'
  | 'Summary'
  | 'NumberPoint'
  | 'HistogramPoint'
  | 'ExponentialPoint'
  | 'ExponentialBuckets'
  | 'SummaryPoint'
  | 'Quantile'
  | 'KeyValue'
  | 'AnyValue'
  | 'ArrayValue'
  | 'KeyValueList'
  | 'Counted';

/** A message has at most one `oneof` group. A `lenient` field is skipped if it has the wrong type. */
type Rule = 'repeated' | 'oneof' | 'lenient';
export type Field = readonly [name: string, type: Scalar | MessageName, rule?: Rule];

/** A point can be stored without its start time, so a malformed one does not fail the request. */
const START_TIME: Field = ['startTimeUnixNano', 'fixed64', 'lenient'];

/** The fields of each message by their protobuf number. Names are those of the JSON encoding. */
export const MESSAGES: Readonly<Record<MessageName, Readonly<Record<number, Field>>>> = {
  ExportRequest: { 1: ['resourceMetrics', 'ResourceMetrics', 'repeated'] },
  ResourceMetrics: { 1: ['resource', 'Resource'], 2: ['scopeMetrics', 'ScopeMetrics', 'repeated'] },
  Resource: { 1: ['attributes', 'KeyValue', 'repeated'] },
  ScopeMetrics: { 1: ['scope', 'Scope'], 2: ['metrics', 'Metric', 'repeated'] },
  Scope: { 1: ['name', 'string'], 2: ['version', 'string'], 3: ['attributes', 'KeyValue', 'repeated'] },
  Metric: {
    1: ['name', 'string'],
    2: ['description', 'string'],
    3: ['unit', 'string'],
    5: ['gauge', 'Gauge', 'oneof'],
    7: ['sum', 'Sum', 'oneof'],
    9: ['histogram', 'Histogram', 'oneof'],
    10: ['exponentialHistogram', 'ExponentialHistogram', 'oneof'],
    11: ['summary', 'Summary', 'oneof'],
  },
  Gauge: { 1: ['dataPoints', 'NumberPoint', 'repeated'] },
  Sum: {
    1: ['dataPoints', 'NumberPoint', 'repeated'],
    2: ['aggregationTemporality', 'temporality'],
    3: ['isMonotonic', 'bool'],
  },
  Histogram: {
    1: ['dataPoints', 'HistogramPoint', 'repeated'],
    2: ['aggregationTemporality', 'temporality'],
  },
  ExponentialHistogram: {
    1: ['dataPoints', 'ExponentialPoint', 'repeated'],
    2: ['aggregationTemporality', 'temporality'],
  },
  Summary: { 1: ['dataPoints', 'SummaryPoint', 'repeated'] },
  NumberPoint: {
    2: START_TIME,
    3: ['timeUnixNano', 'fixed64'],
    4: ['asDouble', 'double', 'oneof'],
    5: ['exemplars', 'Counted', 'repeated'],
    6: ['asInt', 'sfixed64', 'oneof'],
    7: ['attributes', 'KeyValue', 'repeated'],
    8: ['flags', 'uint32'],
  },
  HistogramPoint: {
    2: START_TIME,
    3: ['timeUnixNano', 'fixed64'],
    4: ['count', 'fixed64'],
    5: ['sum', 'double'],
    6: ['bucketCounts', 'fixed64', 'repeated'],
    7: ['explicitBounds', 'double', 'repeated'],
    8: ['exemplars', 'Counted', 'repeated'],
    9: ['attributes', 'KeyValue', 'repeated'],
    10: ['flags', 'uint32'],
  },
  ExponentialPoint: {
    1: ['attributes', 'KeyValue', 'repeated'],
    2: START_TIME,
    3: ['timeUnixNano', 'fixed64'],
    4: ['count', 'fixed64'],
    5: ['sum', 'double'],
    6: ['scale', 'sint32'],
    7: ['zeroCount', 'fixed64'],
    8: ['positive', 'ExponentialBuckets'],
    9: ['negative', 'ExponentialBuckets'],
    10: ['flags', 'uint32'],
    11: ['exemplars', 'Counted', 'repeated'],
    14: ['zeroThreshold', 'double'],
  },
  ExponentialBuckets: { 1: ['offset', 'sint32'], 2: ['bucketCounts', 'uint64', 'repeated'] },
  SummaryPoint: {
    2: START_TIME,
    3: ['timeUnixNano', 'fixed64'],
    4: ['count', 'fixed64'],
    5: ['sum', 'double'],
    6: ['quantileValues', 'Quantile', 'repeated'],
    7: ['attributes', 'KeyValue', 'repeated'],
    8: ['flags', 'uint32'],
  },
  Quantile: { 1: ['quantile', 'double'], 2: ['value', 'double'] },
  KeyValue: { 1: ['key', 'string'], 2: ['value', 'AnyValue'] },
  AnyValue: {
    1: ['stringValue', 'string', 'oneof'],
    2: ['boolValue', 'bool', 'oneof'],
    3: ['intValue', 'int64', 'oneof'],
    4: ['doubleValue', 'double', 'oneof'],
    5: ['arrayValue', 'ArrayValue', 'oneof'],
    6: ['kvlistValue', 'KeyValueList', 'oneof'],
    7: ['bytesValue', 'bytes', 'oneof'],
  },
  ArrayValue: { 1: ['values', 'AnyValue', 'repeated'] },
  KeyValueList: { 1: ['values', 'KeyValue', 'repeated'] },
  // Exemplars are only counted.
  Counted: {},
};

export function isMessage(type: Scalar | MessageName): type is MessageName {
  return type in MESSAGES;
}
