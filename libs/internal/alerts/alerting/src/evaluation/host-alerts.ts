/** Applies the traits of a built-in rule about hosts to its alerts in one evaluation. */
import type { HostTraits } from '../built-in/definition.ts';
import { stateOf, type Alert, type Alerts, type RuleSample } from '../rule-state.ts';
import { CHART_URL, TOP_CONSUMER, type AlertLabels } from '../rule.ts';
import { hostIdOf } from './machine-states.ts';

/** Browsers resolve these dots in a path, and proxies decode escaped slashes. */
const UNSAFE_IN_PATH = /^\.{1,2}$|[/\\]/;

export interface HostEvidence {
  readonly traits: HostTraits;
  /** The result of each of the rule's `subjectHolds`. */
  readonly heldSubjects: readonly (readonly RuleSample[])[];
  /** The reasons why `heldSubjects` may be incomplete. */
  readonly gaps: readonly string[];
  /** The text about the top consumer, by host id. */
  readonly consumers: ReadonlyMap<string, string>;
  readonly externalUrl: string;
}

export class HostAlerts {
  readonly gaps: readonly string[];
  readonly firesWhileOffline: boolean;
  readonly pausesPending: boolean;
  /** The annotation `data_missing` of each held subject, or '' if it has none. */
  readonly #subjects = new Map<string, string>();

  constructor(private readonly evidence: HostEvidence) {
    const { traits, heldSubjects, gaps } = evidence;
    this.gaps = gaps;
    this.firesWhileOffline = traits.firesWhileOffline ?? false;
    this.pausesPending = traits.isForecast === undefined;
    for (const [i, { dataMissing = '' }] of (traits.subjectHolds ?? []).entries()) {
      for (const subject of (heldSubjects[i] ?? []).map(subjectOf))
        this.#subjects.set(subject, this.#subjects.get(subject) || dataMissing);
    }
  }

  /** Returns the annotation `data_missing`, which may be '', if the alert's subject holds it. */
  findHold(alert: Alert): string | undefined {
    return this.#subjects.get(subjectOf(alert));
  }

  /** @param before the alerts before the evaluation that gave `after`. */
  annotate(before: Alerts, after: Alerts): Alerts {
    const annotated = new Map<string, Alert>();
    for (const [id, alert] of after) annotated.set(id, this.#annotate(alert, before.get(id)));
    return annotated;
  }

  #annotate(alert: Alert, known: Alert | undefined): Alert {
    if (stateOf(alert) === 'resolved') return alert;
    return { ...alert, annotations: { ...this.#describe(alert, known), ...alert.annotations } };
  }

  /** The rule's own annotations take precedence over these. */
  #describe(alert: Alert, known: Alert | undefined): AlertLabels {
    const { traits, consumers, externalUrl } = this.evidence;
    const hostId = hostIdOf(alert);
    const isSameAlert = known?.activeAtMs === alert.activeAtMs;
    const consumer = consumers.get(hostId) ?? (isSameAlert ? known.annotations[TOP_CONSUMER] : undefined);
    return {
      ...(traits.chart !== undefined && { [CHART_URL]: externalUrl + chartPathOf(hostId, traits.chart) }),
      ...(consumer !== undefined && { [TOP_CONSUMER]: consumer }),
    };
  }
}

function subjectOf(alert: Alert | RuleSample): string {
  const { mountpoint, device, name } = alert.labels;
  return `${hostIdOf(alert)}\n${mountpoint ?? device ?? name}`;
}

/** The page shows an hour, which includes the start of the trouble. */
function chartPathOf(hostId: string, chart: NonNullable<HostTraits['chart']>): string {
  const query = new URLSearchParams({ range: '1h', ...(chart !== 'page' && { chart }) });
  if (UNSAFE_IN_PATH.test(hostId)) query.set('id', hostId);
  const name = query.has('id') ? '' : encodeURIComponent(hostId.toWellFormed());
  return `/hosts/${name}?${query.toString()}`;
}
