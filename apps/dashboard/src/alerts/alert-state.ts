/** The rules and alerts that the header, the fleet, the host page and the Alerts view share. */
import { computed, signal } from '@preact/signals';
import { useLayoutEffect } from 'preact/hooks';
import { isPartial } from '../chart/prometheus-api.ts';
import { usePolled, type Polled } from '../chart/use-polled.ts';
import { viewer } from '../live/viewer.ts';
import { activeAlerts, checkOf, firingByHost, needsAttention } from './active-alerts.ts';
import { getOverview, type RuleListing } from './rules-api.ts';

const REFRESH_MS = 5_000;
/** The response grows with the alerts, so a long list is refreshed less often. */
const MANY_ALERTS = 1_000;
const MANY_ALERTS_REFRESH_MS = 30_000;
/** The brokers usually have a written rule within this time. */
const RULE_PROPAGATION_MS = 1_500;

export const polledRules = signal<Polled<RuleListing | undefined>>({
  value: undefined,
  problem: undefined,
  atMs: 0,
  loading: true,
});

const listing = computed(() => polledRules.value.value);

/** True if the last request failed, or its response lacks the brokers' alerts. */
export const isIncomplete = computed(
  () => polledRules.value.problem !== undefined || (listing.value?.warnings.some(isPartial) ?? false),
);

/** The alerts in all states, the most urgent first. */
export const allAlerts = computed(() => activeAlerts(listing.value?.groups ?? []));

/** The firing and pending alerts. */
export const alerts = computed(() => allAlerts.value.filter(({ state }) => state !== 'resolved'));

export const SYSTEM_RULE_PREFIX = 'Ringwatch';

/** The firing alerts about ringwatch itself. A large fleet nearly always has a target that is down. */
export const systemAlerts = computed(() =>
  alerts.value.filter((alert) => {
    const { name } = alert.rule;
    if ('data_missing' in alert.annotations) return false;
    return needsAttention(alert) && name.startsWith(SYSTEM_RULE_PREFIX) && name !== 'RingwatchTargetDown';
  }),
);

/** Counts the changes of silences on this page. Each change reloads the alerts and the silences. */
export const silenceChanges = signal(0);

/** Counts the changes of rules on this page. Each change reloads the alerts and the rules. */
export const ruleChanges = signal(0);

/** Whether the viewer may edit rules. */
export const mayChangeRules = computed(() => listing.value?.mayChangeRules ?? false);

/** True if it is known that no receiver and no Alertmanager is configured. */
export const hasNoReceivers = computed(() => listing.value?.hasReceivers === false);

/** The key of the rule whose editor is open. */
export const editedRule = signal<string | undefined>(undefined);

export function recordRuleChange(): void {
  ruleChanges.value++;
  setTimeout(() => ruleChanges.value++, RULE_PROPAGATION_MS);
}

/** The firing alerts of each host, the most severe first. */
export const hostAlerts = computed(() => firingByHost(alerts.value));

/** The firing alerts about checks, the most severe first. */
export const checkAlerts = computed(() =>
  alerts.value.filter((alert) => needsAttention(alert) && checkOf(alert.labels) !== undefined),
);

/** Keeps {@link polledRules} current. Only one component may call it. */
export function useRulePolling(): void {
  const mayRead = viewer.value.rights.some((right) => right.startsWith('read'));
  const polled = usePolled(
    `${mayRead} ${silenceChanges.value} ${ruleChanges.value}`,
    async (abort) => (mayRead ? getOverview(abort) : undefined),
    allAlerts.value.length > MANY_ALERTS ? MANY_ALERTS_REFRESH_MS : REFRESH_MS,
  );
  useLayoutEffect(() => void (polledRules.value = polled), [polled.value, polled.problem, polled.loading]);
}
