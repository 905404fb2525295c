/**
 * Holds and annotates the alerts of a built-in rule about hosts in one evaluation.
 *
 * 1. A source, which is a host's agent or its node exporter, is silent while the liveness query says so, or
 *    while it has a pending or firing `HostOffline`. Its pending alerts do not fire.
 * 2. A firing alert does not resolve while its source is silent, for RETURN_SECONDS after it has
 *    returned, or while a hold of the rule matches its file system.
 * 3. A hold depends only on stored samples and committed alerts, so every leader computes the same hold.
 * 4. The queries omit a retired or deleted host, and its `HostOffline` resolves, which ends its holds.
 *
 * Tested by host-alerts.spec.ts.
 */
import type { HostTraits } from '../built-in/definition.ts';
import { RETURN_SECONDS, SILENT } from '../built-in/host-liveness.ts';
import { hostOf, stateOf, type Alert, type Alerts, type RuleSample } from '../rule-state.ts';
import { CHART_URL, DATA_MISSING, TOP_CONSUMER, type AlertLabels } from '../rule.ts';

const HOST_SILENT =
  'The data is missing, because the host has stopped reporting. The alert shows its last known state.';
const HOST_RETURNING =
  'The data is missing, because the host has only just returned. The alert shows its last known state.';
/** The jobs of an agent's reports, and of its gauges about scraping. */
const AGENT_JOBS: readonly (string | undefined)[] = ['ringwatch', 'ringwatch-agent'];
/** Browsers resolve these dots in a path, and proxies decode escaped slashes. */
const UNSAFE_IN_PATH = /^\.{1,2}$|[/\\]/;

type Subject = Pick<RuleSample, 'labels' | 'hostId' | 'isReported'>;

export interface HostEvidence {
  readonly traits: HostTraits;
  readonly timeMs: number;
  /** The pending and firing alerts of `HostOffline`. */
  readonly offline: readonly Alert[];
  /** The result of `HOST_LIVENESS`. */
  readonly liveness: readonly RuleSample[];
  /** The result of each of the rule's `mountHolds`. */
  readonly heldMounts: readonly (readonly RuleSample[])[];
  /** The reasons why `heldMounts` may be incomplete. */
  readonly gaps: readonly string[];
  /** The text about the top consumer, by host id. */
  readonly consumers: ReadonlyMap<string, string>;
  readonly externalUrl: string;
}

export class HostAlerts {
  readonly gaps: readonly string[];
  readonly #silent = new Set<string>();
  readonly #started = new Set<string>();
  /** The annotation `data_missing` of each held mount, or '' if it has none. */
  readonly #mounts = new Map<string, string>();

  constructor(private readonly evidence: HostEvidence) {
    const { traits, offline, liveness, heldMounts, gaps } = evidence;
    this.gaps = gaps;
    for (const alert of offline) this.#silent.add(this.#sourceOf(alert));
    for (const sample of liveness) {
      const source = this.#sourceOf(sample);
      if (sample.value !== SILENT) this.#started.add(source);
      if (sample.value === SILENT && !traits.readsScrapeResults) this.#silent.add(source);
    }
    for (const [i, { dataMissing = '' }] of (traits.mountHolds ?? []).entries()) {
      for (const mount of (heldMounts[i] ?? []).map(mountOf))
        this.#mounts.set(mount, this.#mounts.get(mount) || dataMissing);
    }
  }

  /** Whether the alert's presence in a result may come from old samples. */
  isSilent(alert: Alert): boolean {
    return this.#silent.has(this.#sourceOf(alert));
  }

  /** Whether the alert's absence from a result must not resolve it. */
  isHeld(alert: Alert): boolean {
    if (stateOf(alert) !== 'firing') return false;
    return this.isSilent(alert) || this.#isReturning(alert) || this.#mounts.has(mountOf(alert));
  }

  /** @param before the alerts before the evaluation that gave `after`. */
  annotate(before: Alerts, after: Alerts): Alerts {
    const annotated = new Map<string, Alert>();
    for (const [id, alert] of after) annotated.set(id, this.#annotate(alert, before.get(id)));
    return annotated;
  }

  #annotate(alert: Alert, known: Alert | undefined): Alert {
    const { [DATA_MISSING]: wasMissing, ...own } = alert.annotations;
    if (stateOf(alert) === 'resolved')
      return wasMissing === undefined ? alert : { ...alert, annotations: own };
    // An evaluation expands new annotations for each alert in its result.
    const isAbsent = alert.annotations === known?.annotations;
    const annotations: Record<string, string> = { ...this.#describe(alert, known), ...own };
    const missing = this.#explainMissingData(alert, isAbsent);
    if (missing !== '') annotations[DATA_MISSING] = missing;
    // The time without data does not count towards `keep_firing_for`.
    const keepFiringSinceMs = this.isHeld(alert) ? undefined : alert.keepFiringSinceMs;
    return { ...alert, annotations, keepFiringSinceMs };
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

  #explainMissingData(alert: Alert, isAbsent: boolean): string {
    if (this.isSilent(alert)) return HOST_SILENT;
    const ofMount = this.#mounts.get(mountOf(alert));
    if (ofMount !== undefined) return ofMount;
    return isAbsent && this.#isReturning(alert) ? HOST_RETURNING : '';
  }

  /** The alert of a new host is younger than the start of its source. */
  #isReturning(alert: Alert): boolean {
    const precedesStart = alert.activeAtMs <= this.evidence.timeMs - RETURN_SECONDS * 1_000;
    return precedesStart && this.#started.has(this.#sourceOf(alert));
  }

  /** An agent that reports says nothing about the node exporter of its machine, and conversely. */
  #sourceOf(subject: Subject): string {
    const hostId = hostIdOf(subject);
    if (this.evidence.traits.readsScrapeResults) return hostId;
    return `${AGENT_JOBS.includes(subject.labels['job']) ? 'agent' : 'exporter'} ${hostId}`;
  }
}

/** A committed alert has only its labels. */
export function hostIdOf(subject: Subject): string {
  return subject.hostId || (hostOf(subject) ?? '');
}

function mountOf(subject: Subject): string {
  return `${hostIdOf(subject)}\n${subject.labels['mountpoint']}`;
}

/** The page shows an hour, which includes the start of the trouble. */
function chartPathOf(hostId: string, chart: NonNullable<HostTraits['chart']>): string {
  const query = new URLSearchParams({ range: '1h', ...(chart !== 'page' && { chart }) });
  if (UNSAFE_IN_PATH.test(hostId)) query.set('id', hostId);
  const name = query.has('id') ? '' : encodeURIComponent(hostId.toWellFormed());
  return `/hosts/${name}?${query.toString()}`;
}
