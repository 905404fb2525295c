/** Events for PagerDuty's Events API v2. A group of alerts is one PagerDuty alert. */
import { hash } from 'node:crypto';
import { commonPairs, formatGroup, type GroupMessage, type MessageReceiver } from '@ringwatch/alerting';
import { Expansion, type MessageTemplates } from './message-templates.ts';
import { cutText, linksOf, listValues, oneLine } from './message-text.ts';
import { postJson, refuse, type Endpoint } from './post-json.ts';

export interface PagerDutySettings extends Endpoint, MessageTemplates {
  readonly readRoutingKey: () => Promise<string>;
  /** Distinguishes the groups of systems that share an integration. */
  readonly externalLabels: Readonly<Record<string, string>>;
}

export const PAGERDUTY_URL = 'https://events.pagerduty.com/v2/enqueue';
/** The default: an incident per alert name and host, and a limit for an outage of many hosts. */
export const INCIDENT_GROUPING: Pick<MessageReceiver, 'groupBy' | 'groupsMax'> = {
  groupBy: ['alertname', 'host', 'host_name', 'instance'],
  groupsMax: 10,
};
/** The most severe first. */
const SEVERITIES = ['critical', 'error', 'warning', 'info'];
/** PagerDuty pages for this severity by default, so an unknown severity is not overlooked. */
const UNKNOWN_SEVERITY = 'error';
const SUMMARY_LENGTH_MAX = 1_024;
const SOURCE_LENGTH_MAX = 255;
/** Far below the limit of 512 KB per event. */
const DETAILS_LENGTH_MAX = 16_000;

export function pagerDutySender(settings: PagerDutySettings): MessageReceiver['send'] {
  return async (message, signal) => {
    const isFiring = message.firing.length > 0;
    // The incident stays open until the withheld alerts have ended too.
    if (!isFiring && message.withheld > 0) return {};
    const routingKey = await settings.readRoutingKey().catch(refuse);
    const expansion = new Expansion(message, DETAILS_LENGTH_MAX);
    const identity = [
      formatGroup(settings.externalLabels),
      message.receiver,
      formatGroup(message.groupLabels),
    ];
    const event = {
      routing_key: routingKey,
      dedup_key: hash('sha256', JSON.stringify(identity)),
      event_action: isFiring ? 'trigger' : 'resolve',
      ...(isFiring && describeTrigger(message, expansion, settings)),
    };
    await postJson(settings, JSON.stringify(event), signal, [routingKey]);
    return { problem: expansion.problem };
  };
}

/** PagerDuty notifies nobody of an event for an open incident, so each failed host needs its own group. */
export function findGroupingRisk({
  groupBy,
  filter,
}: Pick<MessageReceiver, 'groupBy' | 'filter'>): string | undefined {
  if (groupBy === 'all' || groupBy.includes('instance')) return undefined;
  const excludes = (label: string, value: string): boolean =>
    filter?.tests.some(({ name, accepts }) => name === label && !accepts(value)) ?? false;
  if (excludes('alertname', 'HostOffline') || excludes('severity', 'critical')) return undefined;
  return (
    'several hosts share an incident, so a second dead host pages nobody while it is open; ' +
    `set group_by: [${[...groupBy, 'instance'].join(', ')}]`
  );
}

function describeTrigger(message: GroupMessage, expansion: Expansion, templates: MessageTemplates): object {
  const { firing, externalUrl } = message;
  const severities = new Set(
    firing.map(({ labels }) => {
      const severity = labels['severity']?.toLowerCase() ?? '';
      return SEVERITIES.includes(severity) ? severity : UNKNOWN_SEVERITY;
    }),
  );
  const runbook = commonPairs(firing.map(({ annotations }) => annotations))['runbook_url'] ?? '';
  const isRunbook = /^https?:\/\/\S{1,1000}$/i.test(runbook) && URL.canParse(runbook);
  const links = [...linksOf(message), ...(isRunbook ? [{ text: 'Runbook', url: runbook }] : [])];
  const title = oneLine(expansion.expandVisible(templates.title) ?? '', SUMMARY_LENGTH_MAX);
  return {
    payload: {
      summary: title || oneLine(expansion.plainTitle, SUMMARY_LENGTH_MAX),
      severity: SEVERITIES.find((severity) => severities.has(severity)),
      source: cutText(listValues(firing, 'instance'), SOURCE_LENGTH_MAX) || 'ringwatch',
      class: cutText(listValues(firing, 'alertname'), SOURCE_LENGTH_MAX),
      custom_details: {
        alerts: cutText(expansion.expandVisible(templates.text) ?? expansion.plainText, DETAILS_LENGTH_MAX),
        firing: firing.length,
      },
    },
    client: 'ringwatch',
    ...(externalUrl !== '' && { client_url: `${externalUrl}/alerts` }),
    links: links.map(({ text, url }) => ({ href: url, text })),
  };
}
