/** Converts the attributes of resources and data points to labels. */
import type { AnyValue, KeyValue } from './messages.ts';
import { labelNameOf } from './names.ts';

export type LabelMap = Map<string, string>;

export interface ResourceLabels {
  /** `job` and `instance`. They replace labels of the same name from a data point. */
  readonly identity: LabelMap;
  /** The value of `host_name` for a data point that has none, or ''. */
  readonly hostName: string;
  /** The attributes that `target_info` carries. */
  readonly described: readonly KeyValue[];
}

const IDENTIFYING = ['service.namespace', 'service.name', 'service.instance.id'];

/**
 * Attributes whose names collide share one label. Their values are joined by `;` in the order of their keys.
 */
export function labelsOf(attributes: readonly KeyValue[]): LabelMap {
  const labels: LabelMap = new Map();
  for (const { key = '', value } of attributes.toSorted(byKey)) {
    const name = labelNameOf(key);
    const earlier = labels.get(name);
    labels.set(name, earlier === undefined ? textOf(value) : `${earlier};${textOf(value)}`);
  }
  return labels;
}

export function resourceLabelsOf(attributes: readonly KeyValue[]): ResourceLabels {
  const find = (name: string): string | undefined => {
    const attribute = attributes.find(({ key }) => key === name);
    return attribute && textOf(attribute.value);
  };
  const [namespace, service, instance] = IDENTIFYING.map(find);
  const identity: LabelMap = new Map();
  if (service !== undefined)
    identity.set('job', namespace === undefined ? service : `${namespace}/${service}`);
  if (instance !== undefined) identity.set('instance', instance);
  const described = attributes.filter(({ key = '' }) => !IDENTIFYING.includes(key));
  // The label has the same value as in `target_info`, so all series of a resource have the same host.
  return { identity, hostName: labelsOf(described).get('host_name') ?? '', described };
}

/** Formats a bucket bound or a quantile with the fewest digits that identify it, and without an exponent. */
export function formatBound(value: number): string {
  if (!Number.isFinite(value)) return Number.isNaN(value) ? 'NaN' : value > 0 ? '+Inf' : '-Inf';
  const sign = value < 0 || Object.is(value, -0) ? '-' : '';
  const [mantissa = '', exponent] = String(Math.abs(value)).split('e');
  if (exponent === undefined) return sign + mantissa;
  const [digits, power] = [mantissa.replace('.', ''), Number(exponent)];
  return sign + (power > 0 ? digits.padEnd(power + 1, '0') : `0.${'0'.repeat(-power - 1)}${digits}`);
}

/** Strings and bytes are not quoted. Arrays and maps become JSON. */
function textOf(value: AnyValue = {}): string {
  return value.stringValue ?? value.bytesValue ?? jsonOf(value).replace(/^null$/, '');
}

function jsonOf(value: AnyValue = {}): string {
  const { arrayValue, kvlistValue } = value;
  if (arrayValue !== undefined) return `[${(arrayValue.values ?? []).map(jsonOf).join(',')}]`;
  if (kvlistValue !== undefined) {
    const members = (kvlistValue.values ?? []).toSorted(byKey);
    return `{${members.map((one) => `${JSON.stringify(one.key ?? '')}:${jsonOf(one.value)}`).join(',')}}`;
  }
  const text = value.stringValue ?? value.bytesValue;
  if (text !== undefined) return JSON.stringify(text);
  return String(value.boolValue ?? value.intValue ?? value.doubleValue ?? null);
}

function byKey({ key: a = '' }: KeyValue, { key: b = '' }: KeyValue): number {
  return a < b ? -1 : a > b ? 1 : 0;
}
