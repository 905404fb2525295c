/** The data of a message's templates, with the fields and methods of Alertmanager's. */
import { compareText } from '@ringwatch/promql';
import { fingerprintOf } from '../delivery/fingerprint.ts';
import { chartUrlOf, commonPairs, type GroupMessage } from '../delivery/group-message.ts';
import type { AlertLabels, AlertNotice } from '../rule.ts';
import { timeOf, toUnixNanoseconds, ZERO_TIME } from './time.ts';
import { trustAnnotation, type Escape } from './trusted-text.ts';
import {
  joinBounded,
  stringOf,
  wrongType,
  type GoList,
  type GoMap,
  type GoStruct,
  type Value,
} from './value.ts';

/** The fields that ringwatch adds: the parts of its default message. */
export interface PlainFields {
  readonly Title: string;
  readonly Text: string;
  readonly ChartURL: string;
}

export interface DataOptions {
  /** Makes the annotations trusted, and applies to the label values within them. */
  readonly escapeLabel?: Escape | undefined;
  /** Prints a map as `a=b, c=d` instead of `map[a:b c:d]`. */
  readonly hasAlertmanagerFormats?: boolean;
}

type Pair = readonly [name: string, value: Value];

const DATA_FIELDS = {
  Receiver: 'receiver',
  Status: 'status',
  Alerts: 'alerts',
  NotificationReason: 'notification_reason',
  GroupLabels: 'groupLabels',
  CommonLabels: 'commonLabels',
  CommonAnnotations: 'commonAnnotations',
  ExternalURL: 'externalURL',
};
const ALERT_FIELDS = {
  Status: 'status',
  Labels: 'labels',
  Annotations: 'annotations',
  StartsAt: 'startsAt',
  EndsAt: 'endsAt',
  GeneratorURL: 'generatorURL',
  Fingerprint: 'fingerprint',
};

export function messageDataOf(
  message: GroupMessage,
  plain: PlainFields,
  options: DataOptions = {},
): GoStruct {
  const { receiver, reason, groupLabels, firing, resolved, withheld, externalUrl } = message;
  const alerts = [...firing, ...resolved];
  const sharedAnnotations = commonPairs(alerts.map(({ annotations }) => annotations));
  const members = {
    ...plain,
    Receiver: receiver,
    Status: firing.length + withheld > 0 ? 'firing' : 'resolved',
    Alerts: alertList(alerts.map((alert) => alertStruct(alert, externalUrl, options))),
    NotificationReason: reason,
    GroupLabels: pairMap(groupLabels, options),
    CommonLabels: pairMap(commonPairs(alerts.map(({ labels }) => labels)), options),
    CommonAnnotations: annotationMap(sharedAnnotations, alerts[0]?.labels ?? {}, options),
    ExternalURL: externalUrl,
  };
  return { kind: 'struct', type: 'template.Data', members, jsonNames: DATA_FIELDS };
}

export function stringList(items: readonly Value[]): GoList {
  return {
    kind: 'list',
    type: '[]string',
    items,
    members: { Join: (separator) => joinBounded(items, stringOf(separator), stringOf) },
    slice: (start, end) => stringList(items.slice(start, end)),
  };
}

export function stringsOf(value: Value): string[] {
  if (typeof value !== 'object' || value.kind !== 'list') throw wrongType('a list of strings', value);
  return value.items.map(stringOf);
}

function alertList(items: readonly GoStruct[]): GoList {
  const having = (status: string): GoList => ({
    kind: 'list',
    type: '[]template.Alert',
    items: items.filter(({ members }) => members['Status'] === status),
  });
  return {
    kind: 'list',
    type: 'template.Alerts',
    items,
    members: { Firing: having('firing'), Resolved: having('resolved') },
    slice: (start, end) => alertList(items.slice(start, end)),
  };
}

/** The fields are computed on use, because a template prints only the first alerts of a large group. */
function alertStruct(alert: AlertNotice, externalUrl: string, options: DataOptions): GoStruct {
  const { labels, annotations, isResolved, startsAtMs, endsAtMs, expression } = alert;
  const members = {
    Status: isResolved ? 'resolved' : 'firing',
    Labels: once(() => pairMap(labels, options)),
    Annotations: once(() => annotationMap(annotations, labels, options)),
    StartsAt: () => timeOf(toUnixNanoseconds(startsAtMs)),
    EndsAt: () => timeOf(isResolved ? toUnixNanoseconds(endsAtMs) : ZERO_TIME),
    GeneratorURL: () => chartUrlOf(externalUrl, expression),
    Fingerprint: () => fingerprintOf(labels),
  };
  return { kind: 'struct', type: 'template.Alert', members, jsonNames: ALERT_FIELDS };
}

function once(compute: () => Value): () => Value {
  let value: Value;
  return () => {
    value ??= compute();
    return value;
  };
}

function annotationMap(annotations: AlertLabels, labels: AlertLabels, options: DataOptions): GoMap {
  const { escapeLabel } = options;
  if (escapeLabel === undefined) return pairMap(annotations, options);
  const pairs = Object.entries(annotations).map(([name, text]): Pair => [
    name,
    trustAnnotation(text, labels, escapeLabel),
  ]);
  return pairMap(Object.fromEntries(pairs), options);
}

function pairMap(entries: GoMap['entries'], options: DataOptions): GoMap {
  const pairs = Object.entries(entries).sort(byName);
  const members = {
    ...pairMethods(pairs),
    SortedPairs: () => pairList(pairs, options),
    Remove: (names: Value) => {
      const removed = stringsOf(names);
      return pairMap(Object.fromEntries(pairs.filter(([name]) => !removed.includes(name))), options);
    },
  };
  return {
    kind: 'map',
    type: 'template.KV',
    entries,
    zero: '',
    members,
    get text() {
      return options.hasAlertmanagerFormats ? formatPairs(pairs) : undefined;
    },
  };
}

function pairList(pairs: readonly Pair[], options: DataOptions): GoList {
  const items = pairs.map(([Name, Value]): GoStruct => ({
    kind: 'struct',
    type: 'template.Pair',
    members: { Name, Value },
  }));
  return {
    kind: 'list',
    type: 'template.Pairs',
    items,
    members: pairMethods(pairs),
    slice: (start, end) => pairList(pairs.slice(start, end), options),
    get text() {
      return options.hasAlertmanagerFormats ? formatPairs(pairs) : undefined;
    },
  };
}

function formatPairs(pairs: readonly Pair[]): string {
  return joinBounded(pairs, ', ', ([name, value]) => `${name}=${stringOf(value)}`);
}

function pairMethods(pairs: readonly Pair[]): GoStruct['members'] {
  return {
    Names: stringList(pairs.map(([name]) => name)),
    Values: stringList(pairs.map(([, value]) => value)),
    String: () => formatPairs(pairs),
  };
}

/** Alertmanager lists `alertname` first. */
function byName([a]: Pair, [b]: Pair): number {
  return Number(b === 'alertname') - Number(a === 'alertname') || compareText(a, b);
}
