/** The request bodies of Alertmanager's v2 API and of its webhook, version 4. */
import type { AlertLabels, AlertNotice } from '../rule.ts';
import { fingerprintOf } from './fingerprint.ts';
import { chartUrlOf, commonPairs, formatGroup } from './group-message.ts';

export interface WebhookGroup {
  readonly receiver: string;
  readonly groupLabels: AlertLabels;
  /** Whether any alert of the group fires, even if the request does not list it. */
  readonly isFiring: boolean;
  /** The dashboard's URL without a final slash, or an empty string. */
  readonly externalUrl: string;
}

/** Go's zero time: Alertmanager's webhook states no end for a firing alert. */
const NO_END = '0001-01-01T00:00:00Z';

export function alertmanagerPayloadOf(alerts: readonly AlertNotice[], externalUrl: string): object {
  return alerts.map((alert) => toPostable(alert, externalUrl));
}

export function webhookPayloadOf(alerts: readonly AlertNotice[], group: WebhookGroup): object {
  const { receiver, groupLabels, isFiring, externalUrl } = group;
  return {
    version: '4',
    groupKey: `{}:${formatGroup(groupLabels)}`,
    truncatedAlerts: 0,
    status: isFiring ? 'firing' : 'resolved',
    receiver,
    groupLabels,
    commonLabels: commonPairs(alerts.map(({ labels }) => labels)),
    commonAnnotations: commonPairs(alerts.map(({ annotations }) => annotations)),
    externalURL: externalUrl,
    alerts: alerts.map((alert) => ({
      status: alert.isResolved ? 'resolved' : 'firing',
      ...toPostable(alert, externalUrl),
      ...(!alert.isResolved && { endsAt: NO_END }),
      fingerprint: fingerprintOf(alert.labels),
    })),
  };
}

function toPostable(alert: AlertNotice, externalUrl: string): object {
  const { labels, annotations, startsAtMs, endsAtMs, expression } = alert;
  return {
    labels,
    annotations,
    startsAt: new Date(startsAtMs).toISOString(),
    endsAt: new Date(endsAtMs).toISOString(),
    generatorURL: chartUrlOf(externalUrl, expression),
  };
}
