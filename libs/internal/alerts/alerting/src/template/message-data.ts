/** The data of a message's templates, with the fields and methods of Alertmanager's. */
import { compareText } from '@ringwatch/promql';
import { fingerprintOf } from '../delivery/fingerprint.ts';
import { chartUrlOf, commonPairs, type GroupMessage } from '../delivery/group-message.ts';
import type { AlertLabels, AlertNotice } from '../rule.ts';
import { timeAt } from './time.ts';
import {
  labelMap,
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

type Pair = readonly [name: string, value: string];

export function messageDataOf(message: GroupMessage, plain: PlainFields): GoStruct {
  const { receiver, groupLabels, firing, resolved, withheld, externalUrl } = message;
  const alerts = [...firing, ...resolved];
  const members = {
    ...plain,
    Receiver: receiver,
    Status: firing.length + withheld > 0 ? 'firing' : 'resolved',
    Alerts: alertList(alerts, externalUrl),
    GroupLabels: pairMap(groupLabels),
    CommonLabels: pairMap(commonPairs(alerts.map(({ labels }) => labels))),
    CommonAnnotations: pairMap(commonPairs(alerts.map(({ annotations }) => annotations))),
    ExternalURL: externalUrl,
  };
  return { kind: 'struct', type: 'template.Data', members, text: plain.Title };
}

export function stringList(items: readonly string[]): GoList {
  return { kind: 'list', type: '[]string', items };
}

export function stringsOf(value: Value): string[] {
  if (typeof value !== 'object' || value.kind !== 'list') throw wrongType('a list of strings', value);
  return value.items.map(stringOf);
}

function alertList(alerts: readonly AlertNotice[], externalUrl: string): GoList {
  const toList = (items: readonly GoStruct[]): GoList => ({ kind: 'list', type: 'template.Alerts', items });
  const items = alerts.map((alert) => alertStruct(alert, externalUrl));
  const having = (status: string): GoList =>
    toList(items.filter(({ members }) => members['Status'] === status));
  return { ...toList(items), members: { Firing: having('firing'), Resolved: having('resolved') } };
}

/** The fields are computed on use, because a template prints only the first alerts of a large group. */
function alertStruct(alert: AlertNotice, externalUrl: string): GoStruct {
  const { labels, annotations, isResolved, startsAtMs, endsAtMs, expression } = alert;
  const members = {
    Status: isResolved ? 'resolved' : 'firing',
    Labels: () => pairMap(labels),
    Annotations: () => pairMap(annotations),
    StartsAt: () => timeAt(startsAtMs / 1_000),
    EndsAt: () => timeAt(isResolved ? endsAtMs / 1_000 : 0),
    GeneratorURL: () => chartUrlOf(externalUrl, expression),
    Fingerprint: () => fingerprintOf(labels),
  };
  return { kind: 'struct', type: 'template.Alert', members, text: labels['alertname'] ?? '' };
}

function pairMap(entries: AlertLabels): GoMap {
  const pairs = Object.entries(entries).sort(byName);
  const members = {
    ...namesAndValues(pairs),
    SortedPairs: () => pairList(pairs),
    Remove: (names: Value) => {
      const removed = stringsOf(names);
      return pairMap(Object.fromEntries(pairs.filter(([name]) => !removed.includes(name))));
    },
  };
  return { ...labelMap(entries), type: 'template.KV', members };
}

function pairList(pairs: readonly Pair[]): GoList {
  const items = pairs.map(([Name, Value]): GoStruct => ({
    kind: 'struct',
    type: 'template.Pair',
    members: { Name, Value },
  }));
  return { kind: 'list', type: 'template.Pairs', items, members: namesAndValues(pairs) };
}

function namesAndValues(pairs: readonly Pair[]): GoStruct['members'] {
  return {
    Names: stringList(pairs.map(([name]) => name)),
    Values: stringList(pairs.map(([, value]) => value)),
  };
}

/** Alertmanager lists `alertname` first. */
function byName([a]: Pair, [b]: Pair): number {
  return Number(b === 'alertname') - Number(a === 'alertname') || compareText(a, b);
}
