/**
 * The rules that are active without any configuration. The shipped Prometheus rule file and the reference
 * page are generated from them.
 *
 * 1. No expression reads further back than 14 minutes, so the retained log (15 minutes by default) can
 *    answer it while Redis is down.
 * 2. Rules about ringwatch select by metric name only, so they also work on metrics that Prometheus scrapes.
 *    Aggregations keep `job`, which separates the clusters that one Prometheus scrapes. In a broker,
 *    `isolation` restricts them to self-reports.
 * 3. Gauges are read over one minute instead of the lookback of five, so the last values of a stopped process
 *    expire soon. With a `for` of one minute, neither such a value nor a single burst of errors fires a rule.
 * 4. An imported rule replaces the built-in rule of the same name. Names therefore start with `Ringwatch`, or
 *    differ from those of published rules. `ringwatch health` lists only the former.
 *
 * Tested by built-in-rules.spec.ts, and by apps/e2e/src/alerts/machines/machine-rules.contract.spec.ts.
 */
import { AGENTS } from './built-in/agents.ts';
import { ALERTING } from './built-in/alerting.ts';
import { CHECKS } from './built-in/checks.ts';
import { CLUSTER } from './built-in/cluster.ts';
import { CONFIGURATION } from './built-in/configuration.ts';
import { CONNECTION } from './built-in/connection.ts';
import { MINUTE, SECOND, type Definition, type HostTraits } from './built-in/definition.ts';
import { FILE_SYSTEM_FAILURES, INODES } from './built-in/file-systems.ts';
import { HEALTH_CHECKS } from './built-in/health-checks.ts';
import { HISTORY } from './built-in/history.ts';
import { HOST_FAILURES } from './built-in/host-failures.ts';
import { HOST_LOAD } from './built-in/host-load.ts';
import { LINK_FAILURES, NETWORK_LOAD } from './built-in/host-network.ts';
import { HOST_RESOURCES, HOSTS } from './built-in/hosts.ts';
import { PERFORMANCE } from './built-in/performance.ts';
import { PROCESSES } from './built-in/processes.ts';
import { ALIASES, HA_PAIRS } from './built-in/prometheus.ts';
import { RAID_FAILURES } from './built-in/raid.ts';
import { SENDERS } from './built-in/senders.ts';
import { STORAGE } from './built-in/storage.ts';
import { CHART_URL, type Rule } from './rule.ts';

/** Equal to the interval at which processes report their own metrics. */
const INTERVAL_MS = 15 * SECOND;
const ALERTS_MAX = 1_000;
/** A rule about hosts can yield an alert for every host of a large fleet, as when a data center fails. */
const HOST_ALERTS_MAX = 10_000;

/** The built-in rules for another default interval. Costly groups stay proportionally slower. */
export function builtInRulesEvery(intervalMs: number): Rule[] {
  return BUILT_IN_RULES.map((rule) => ({
    ...rule,
    intervalMs: (rule.intervalMs / INTERVAL_MS) * intervalMs,
  }));
}

function groupOf(
  group: string,
  definitions: readonly Definition[],
  options: Partial<Pick<Rule, 'intervalMs' | 'isolation' | 'keepFiringForMs'>> = {},
): readonly Rule[] {
  const { intervalMs = INTERVAL_MS, isolation = 'system' } = options;
  return definitions.map(({ name, expression, forMs, keepFiringForMs, severity, ...texts }) => ({
    key: name,
    name,
    group,
    intervalMs,
    expression,
    forMs,
    keepFiringForMs: keepFiringForMs ?? options.keepFiringForMs ?? 0,
    labels: { severity },
    annotations: {
      summary: texts.summary,
      description: texts.description,
      ...(texts.chartUrl !== undefined && { [CHART_URL]: texts.chartUrl }),
    },
    limit: isolation === 'hosts' ? HOST_ALERTS_MAX : ALERTS_MAX,
    isolation,
    isCapped: true,
    isBuiltIn: true,
  }));
}

/** Trouble that returns within `keepFiringForMs` is one alert. */
function lasting(intervalMs: number, keepFiringForMs: number) {
  return { intervalMs, keepFiringForMs, isolation: 'hosts' } as const;
}

const FAILURES = [...HOST_FAILURES, ...RAID_FAILURES, ...FILE_SYSTEM_FAILURES, ...LINK_FAILURES];
const LIMITS = [...HOST_LOAD, ...INODES, ...NETWORK_LOAD];

export const BUILT_IN_RULES: readonly Rule[] = [
  ...groupOf('ringwatch-hosts', HOSTS, { isolation: 'hosts' }),
  ...groupOf('ringwatch-host-resources', HOST_RESOURCES, lasting(MINUTE, 3 * MINUTE)),
  ...groupOf('ringwatch-host-failures', FAILURES, lasting(30 * SECOND, 3 * MINUTE)),
  // A short lull lowers a rate for its whole range, which is up to five minutes.
  ...groupOf('ringwatch-host-limits', LIMITS, lasting(MINUTE, 5 * MINUTE)),
  ...groupOf('ringwatch-agents', AGENTS, { intervalMs: 30 * SECOND, isolation: 'hosts' }),
  ...groupOf('ringwatch-checks', CHECKS, lasting(INTERVAL_MS, 2 * MINUTE)),
  ...groupOf('ringwatch-connection', CONNECTION),
  ...groupOf('ringwatch-performance', PERFORMANCE),
  ...groupOf('ringwatch-senders', SENDERS),
  ...groupOf('ringwatch-ha-pairs', HA_PAIRS),
  ...groupOf('ringwatch-aliases', ALIASES, { intervalMs: MINUTE, isolation: 'hosts' }),
  ...groupOf('ringwatch-cluster', CLUSTER),
  ...groupOf('ringwatch-storage', STORAGE),
  ...groupOf('ringwatch-history', HISTORY),
  ...groupOf('ringwatch-configuration', CONFIGURATION),
  ...groupOf('ringwatch-processes', PROCESSES),
  ...groupOf('ringwatch-alerting', ALERTING),
  ...groupOf('ringwatch-health', HEALTH_CHECKS),
];

export function builtInRule(key: string): Rule | undefined {
  return BUILT_IN_RULES.find((rule) => rule.key === key);
}

const HOST_TRAITS: ReadonlyMap<string, HostTraits> = new Map(
  [...HOSTS, ...HOST_RESOURCES, ...FAILURES, ...LIMITS, ...AGENTS, ...CHECKS, ...ALIASES].map(
    ({ name, host = {} }) => [name, host],
  ),
);

/** Undefined for a user's rule. An edited built-in rule keeps its traits while it keeps its isolation. */
export function hostTraitsOf({ key, isolation }: Pick<Rule, 'key' | 'isolation'>): HostTraits | undefined {
  return isolation === 'hosts' ? HOST_TRAITS.get(key) : undefined;
}

/**
 * A stored rule with one of these keys is an edit of the built-in rule, whatever its group. The pattern must
 * not grow, because users' stored rules may have any other key.
 */
const RESERVED_KEY = /^Ringwatch|^Host(?:Offline|DiskNearlyFull|DiskFullWithinADay|MemoryLow)$/;

/** Returns true for the key of a built-in rule that a user's rule may have had first. */
export function isUnreservedKey(key: string): boolean {
  return !RESERVED_KEY.test(key) && builtInRule(key) !== undefined;
}
