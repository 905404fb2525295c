/** The request bodies of Alertmanager's v2 API and of its webhook, version 4. */
import type { AlertLabels, AlertNotice } from '../rule.ts';
import { chartUrlOf } from './group-message.ts';
import type { ApiReceiver } from './receiver.ts';

/** Go's zero time: Alertmanager's webhook states no end for a firing alert. */
const NO_END = '0001-01-01T00:00:00Z';

/**
 * @param alerts for a webhook, alerts with one `alertname`; at least one.
 * @param externalUrl the dashboard's URL without a final slash, or an empty string.
 * @param isGroupFiring whether any alert of that name fires, even if it is not among `alerts`.
 */
export function payloadOf(
  kind: ApiReceiver['kind'],
  alerts: readonly AlertNotice[],
  externalUrl: string,
  isGroupFiring = false,
): object {
  const postable = ({ labels, annotations, startsAtMs, endsAtMs, expression }: AlertNotice) => ({
    labels,
    annotations,
    startsAt: new Date(startsAtMs).toISOString(),
    endsAt: new Date(endsAtMs).toISOString(),
    generatorURL: chartUrlOf(externalUrl, expression),
  });
  if (kind === 'alertmanager') return alerts.map(postable);
  const alertname = alerts[0]?.labels['alertname'] ?? '';
  return {
    version: '4',
    groupKey: `{}:{alertname=${JSON.stringify(alertname)}}`,
    truncatedAlerts: 0,
    status: !isGroupFiring && alerts.every(({ isResolved }) => isResolved) ? 'resolved' : 'firing',
    receiver: 'ringwatch',
    groupLabels: { alertname },
    commonLabels: commonPairs(alerts.map(({ labels }) => labels)),
    commonAnnotations: commonPairs(alerts.map(({ annotations }) => annotations)),
    externalURL: externalUrl,
    alerts: alerts.map((alert) => ({
      status: alert.isResolved ? 'resolved' : 'firing',
      ...postable(alert),
      ...(!alert.isResolved && { endsAt: NO_END }),
      fingerprint: fingerprintOf(alert.labels),
    })),
  };
}

function sortedPairs(labels: AlertLabels): [string, string][] {
  return Object.entries(labels).sort(([a], [b]) => (a < b ? -1 : 1));
}

function commonPairs([first = {}, ...others]: readonly AlertLabels[]): AlertLabels {
  const isShared = ([name, value]: [string, string]): boolean => others.every((one) => one[name] === value);
  return Object.fromEntries(Object.entries(first).filter(isShared));
}

/** Alertmanager's fingerprint: 64-bit FNV-1a of the sorted names and values, each followed by 0xff. */
function fingerprintOf(labels: AlertLabels): string {
  const encoder = new TextEncoder();
  let hash = 0xcbf29ce484222325n;
  for (const text of sortedPairs(labels).flat())
    for (const byte of [...encoder.encode(text), 0xff])
      hash = BigInt.asUintN(64, (hash ^ BigInt(byte)) * 0x100000001b3n);
  return hash.toString(16).padStart(16, '0');
}
