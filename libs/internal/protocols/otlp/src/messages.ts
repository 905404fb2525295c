/**
 * The fields of OTLP's `ExportMetricsServiceRequest` that ringwatch reads. One table of fields drives the
 * protobuf decoder and the JSON decoder, so both return the same objects. Other fields are skipped.
 */

export interface ExportRequest {
  readonly resourceMetrics?: readonly ResourceMetrics[];
}

export interface ResourceMetrics {
  readonly resource?: { readonly attributes?: readonly KeyValue[] };
  readonly scopeMetrics?: readonly { readonly metrics?: readonly Metric[] }[];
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

/** The union of the fields of number, histogram and summary data points. */
export interface DataPoint {
  readonly attributes?: readonly KeyValue[];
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
}

export const TEMPORALITIES = ['UNSPECIFIED', 'DELTA', 'CUMULATIVE'] as const;

export type Scalar =
  | 'string'
  | 'bytes'
  | 'bool'
  | 'double'
  | 'uint32'
  | 'temporality'
  | 'int64'
  | 'fixed64'
  | 'sfixed64';

export type MessageName =
  | 'ExportRequest'
  | 'ResourceMetrics'
  | 'Resource'
  | 'ScopeMetrics'
  | 'Metric'
  | 'Gauge'
  | 'Sum'
  | 'Histogram'
  | 'ExponentialHistogram'
  | 'Summary'
  | 'NumberPoint'
  | 'HistogramPoint'
  | 'SummaryPoint'
  | 'Quantile'
  | 'KeyValue'
  | 'AnyValue'
  | 'ArrayValue'
  | 'KeyValueList'
  | 'Counted';

/** A message has at most one `oneof` group. */
export type Field = readonly [name: string, type: Scalar | MessageName, rule?: 'repeated' | 'oneof'];

/** The fields of each message by their protobuf number. Names are those of the JSON encoding. */
export const MESSAGES: Readonly<Record<MessageName, Readonly<Record<number, Field>>>> = {
  ExportRequest: { 1: ['resourceMetrics', 'ResourceMetrics', 'repeated'] },
  ResourceMetrics: { 1: ['resource', 'Resource'], 2: ['scopeMetrics', 'ScopeMetrics', 'repeated'] },
  Resource: { 1: ['attributes', 'KeyValue', 'repeated'] },
  ScopeMetrics: { 2: ['metrics', 'Metric', 'repeated'] },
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
  ExponentialHistogram: { 1: ['dataPoints', 'Counted', 'repeated'] },
  Summary: { 1: ['dataPoints', 'SummaryPoint', 'repeated'] },
  NumberPoint: {
    3: ['timeUnixNano', 'fixed64'],
    4: ['asDouble', 'double', 'oneof'],
    5: ['exemplars', 'Counted', 'repeated'],
    6: ['asInt', 'sfixed64', 'oneof'],
    7: ['attributes', 'KeyValue', 'repeated'],
    8: ['flags', 'uint32'],
  },
  HistogramPoint: {
    3: ['timeUnixNano', 'fixed64'],
    4: ['count', 'fixed64'],
    5: ['sum', 'double'],
    6: ['bucketCounts', 'fixed64', 'repeated'],
    7: ['explicitBounds', 'double', 'repeated'],
    8: ['exemplars', 'Counted', 'repeated'],
    9: ['attributes', 'KeyValue', 'repeated'],
    10: ['flags', 'uint32'],
  },
  SummaryPoint: {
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
  // Exemplars and the points of exponential histograms are only counted.
  Counted: {},
};

export function isMessage(type: Scalar | MessageName): type is MessageName {
  return type in MESSAGES;
}
