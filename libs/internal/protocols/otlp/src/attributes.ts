/** Converts the attributes of resources and data points to labels. */
import { DELTA, TEMPORALITY_LABEL } from '@ringwatch/samples';
import type { AnyValue, KeyValue } from './messages.ts';
import { labelNameOf } from './names.ts';

export type LabelMap = Map<string, string>;

export interface ResourceLabels {
  /** `job` and `instance`. An attribute of the same name gives way to them. */
  readonly identity: LabelMap;
  /** The labels for a data point that lacks them: `host_name` and the promoted attributes. None is empty. */
  readonly promoted: LabelMap;
  /** The attributes that `target_info` carries. */
  readonly described: readonly KeyValue[];
}

export const RESERVED_LABELS = ['', '__name__', '__proto__'];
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

export function resourceLabelsOf(
  attributes: readonly KeyValue[],
  promotedKeys: ReadonlySet<string>,
): ResourceLabels {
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
  const promoted: LabelMap = new Map();
  const promote = (label: string, text = ''): void => {
    if (text !== '' && !promoted.has(label) && !RESERVED_LABELS.includes(label)) promoted.set(label, text);
  };
  // The label has the same value as in `target_info`, so all series of a resource have the same host.
  promote('host_name', labelsOf(described).get('host_name'));
  const chosen = attributes.filter(({ key = '' }) => promotedKeys.has(key));
  for (const { key = '', value } of chosen.sort(byKey)) promote(labelNameOf(key), textOf(value));
  return { identity, promoted, described };
}

/** Renames a label to `exported_NAME`, as a scrape does. The prefix is repeated until the name is free. */
export function exportLabel(labels: LabelMap, name: string): void {
  let exported = `exported_${name}`;
  while (labels.get(exported)) exported = `exported_${exported}`;
  labels.set(exported, labels.get(name) ?? '');
  labels.delete(name);
}

/** Adds labels, and replaces none: a label whose name has another value gets the prefix `exported_`. */
export function addLabels(labels: LabelMap, added: LabelMap): void {
  for (const [label, value] of added) {
    if (value === '' || RESERVED_LABELS.includes(label)) continue;
    let name = label;
    while (labels.get(name) && labels.get(name) !== value) name = `exported_${name}`;
    labels.set(name, value);
  }
}

/** The label decides how `rate` reads a series, so an attribute must not contradict the temporality. */
export function markTemporality(labels: LabelMap, isDelta: boolean): void {
  const given = labels.get(TEMPORALITY_LABEL);
  if (given && (given === DELTA) !== isDelta) exportLabel(labels, TEMPORALITY_LABEL);
  if (isDelta) labels.set(TEMPORALITY_LABEL, DELTA);
}

/** Returns the attributes that have a value, as text and in the order of their keys. */
export function listAttributes(attributes: readonly KeyValue[]): [key: string, text: string][] {
  const pairs = attributes
    .toSorted(byKey)
    .map(({ key = '', value }): [string, string] => [key, textOf(value)]);
  return pairs.filter(([, text]) => text !== '');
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
