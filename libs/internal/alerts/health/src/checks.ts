/**
 * The checks of ringwatch's own health, the most urgent first. The alerts that no check owns are findings
 * too, which findings.ts adds.
 */
import { mergeBackends, nameBackend, type BackendState } from './backends.ts';
import { describeLongHolds, summarizeHolds } from './clock-holds.ts';
import { listProblems, summarizeCluster } from './cluster-problems.ts';
import type { Evidence, ProcessEvidence, Severity } from './evidence.ts';

/** Is 1 while a check fails in the state of the reporting process. Its label `check` is the check's id. */
export const FAILING_METRIC = 'ringwatch_health_check_failing';

/** The names of config-sync's readiness checks that have a row of their own. */
export const READINESS = { lost: 'lost-documents', former: 'former-consul', unmerged: 'carry-over' } as const;

/** The readiness check of a broker or a gateway that follows no configuration. */
export const UNCONFIGURED = 'configuration';
/** The ids of the checks that find such a process. */
export const UNCONFIGURED_CHECKS: readonly string[] = ['broker-unconfigured', 'gateway-unconfigured'];

export interface Check {
  readonly id: string;
  readonly severity: Severity;
  /** A few words for the page's header. */
  readonly title: string;
  /** Replaces the title, if the evidence gives a more exact one. */
  readonly summarize?: (evidence: Evidence) => string | undefined;
  /** The consequence and the remedy, for the alert and the page. */
  readonly advice: string;
  /** Returns one line for each failure, or undefined without evidence. */
  readonly find: (evidence: Evidence) => readonly string[] | undefined;
  /** A failure is normal for some seconds after a start. */
  readonly isTransient?: boolean;
  /** A failure makes data or a function unavailable, although it is only a warning. */
  readonly isOutage?: boolean;
  /** Replaces `find` in the output of `ringwatch start`. */
  readonly findAtStart?: (evidence: Evidence) => readonly string[];
  /** The built-in rule that fires while the check fails. */
  readonly alert?: {
    readonly name: string;
    readonly summary: string;
    /** A metric whose labels the summary uses. */
    readonly labelsFrom?: string;
  };
}

const SEE_HEALTH = '`ringwatch health` names the cause.';
const UNCONFIGURED_REMEDY =
  'Start config-sync, and set --consul-url (RINGWATCH_CONSUL_URL) to its Consul, or to config-sync itself.';
const FORMER_HOSTS_REMEDY =
  "Joined machines trust that folder's secrets. Restore a backup with --server-files into a fresh folder, " +
  'join each machine again, or run `ringwatch hosts retire HOST` for each host that is gone.';

export const CHECKS: readonly Check[] = [
  {
    id: 'cluster',
    severity: 'problem',
    title: 'cluster',
    summarize: ({ cluster }) => cluster && summarizeCluster(cluster),
    advice: SEE_HEALTH,
    find: ({ cluster, brokenLinks }) => cluster && listProblems(cluster, [], brokenLinks),
    isTransient: true,
  },
  {
    id: 'locked-out',
    severity: 'problem',
    title: 'agents locked out',
    advice:
      'The system runs without --listen or at another address, so the agents buffer their reports. Start ' +
      'it with the flags that `ringwatch health` names, or run `ringwatch join release HOST` for each ' +
      'machine that is gone.',
    find: findLockedOut,
    // The launcher warns of closed listeners even if no machine has joined.
    findAtStart: () => [],
    alert: { name: 'RingwatchAgentsLockedOut', summary: 'The agents of the joined machines cannot connect' },
  },
  {
    id: 'broker-unconfigured',
    severity: 'problem',
    title: 'broker without configuration',
    advice: `No setting or rule reaches a broker. ${UNCONFIGURED_REMEDY}`,
    find: ({ brokers }) => findUnready(brokers, (name) => name === UNCONFIGURED),
    isTransient: true,
  },
  {
    id: 'gateway-unconfigured',
    severity: 'problem',
    title: 'gateway without configuration',
    advice: `The gateway has no settings or saved dashboards. ${UNCONFIGURED_REMEDY}`,
    // Commands reach only the gateways that they are given, so the alert stands in for the others.
    find: ({ gateways = [] }) =>
      gateways.length === 0 ? undefined : findUnready(gateways, (name) => name === UNCONFIGURED),
    isTransient: true,
    alert: { name: 'RingwatchGatewayUnconfigured', summary: 'A gateway is connected to no configuration' },
  },
  {
    id: 'consul-lost',
    severity: 'problem',
    title: 'Consul lost documents',
    advice:
      'The processes keep these documents in force. Run `ringwatch config refill` to restore them, or ' +
      '`ringwatch config delete` to remove one.',
    find: (evidence) => findInConfigSync(evidence, READINESS.lost, usesConsul),
    alert: { name: 'RingwatchConfigurationLost', summary: 'Consul has lost documents that are in force' },
  },
  {
    id: 'consul',
    severity: 'problem',
    title: 'Consul unreachable',
    advice: 'Processes keep their last configuration, which cannot be changed. Check Consul and its leader.',
    find: (evidence) =>
      findOutages(evidence, ({ kind }) => kind === 'consul', 'the configuration cannot be changed'),
    isTransient: true,
  },
  {
    id: 'redis',
    severity: 'warning',
    title: 'store unreachable',
    advice: 'Brokers keep reports in their log, and queries of older data are partial. Check Redis.',
    find: (evidence) =>
      findOutages(
        evidence,
        ({ use, kind }) => use === 'history' && kind === 'redis',
        'reports wait in the log, and queries of older data are partial',
      ),
    isTransient: true,
    isOutage: true,
  },
  {
    id: 'config-sync-down',
    severity: 'warning',
    title: 'config-sync unreachable',
    advice: 'The configuration cannot be changed. Restart config-sync, or check its gRPC address.',
    find: findConfigSyncOutages,
    isTransient: true,
    isOutage: true,
  },
  {
    id: 'store',
    severity: 'problem',
    title: 'store fails',
    advice: `A broker cannot flush, or its store may drop reports. ${SEE_HEALTH}`,
    find: ({ brokers }) => findUnready(brokers, (name) => name === 'store'),
    isTransient: true,
  },
  {
    id: 'broker',
    severity: 'problem',
    title: 'broker impaired',
    advice: `A readiness check of a broker is not ok. ${SEE_HEALTH}`,
    find: ({ brokers }) => findUnready(brokers, (name) => name !== 'store' && name !== UNCONFIGURED),
    isTransient: true,
  },
  {
    id: 'shared-redis',
    severity: 'warning',
    title: 'Redis of another system',
    advice: `Brokers do not use a Redis database that another ringwatch system owns. ${SEE_HEALTH}`,
    find: ({ brokers }) =>
      brokers && [...new Set(brokers.flatMap(({ status }) => status?.keySpaceWarning ?? []))],
  },
  {
    id: 'redis-unfit',
    severity: 'warning',
    title: 'Redis at risk',
    advice: `A Redis lacks persistence or memory, or evicts keys. ${SEE_HEALTH}`,
    // The figures differ between the brokers, so only one is quoted.
    find: ({ brokers }) =>
      brokers && (brokers.find(({ status }) => status?.redisWarnings?.[0])?.status?.redisWarnings ?? []),
  },
  {
    id: 'former-hosts',
    severity: 'warning',
    title: 'former hosts missing',
    advice: `Hosts of a former data folder do not report. ${FORMER_HOSTS_REMEDY}`,
    find: findFormerHosts,
    isTransient: true,
  },
  {
    id: 'consul-omitted',
    severity: 'warning',
    title: 'Consul omitted',
    advice:
      'The embedded store may lack the dashboards and rules of Consul. To return, start with ' +
      '`--consul URL`. To stay, run `ringwatch config refill` and `ringwatch config merge --dismiss`.',
    find: (evidence) => findInConfigSync(evidence, READINESS.former),
    alert: {
      name: 'RingwatchConsulOmitted',
      summary:
        'The configuration was in Consul{{ if $labels.address }} at {{ $labels.address }}{{ end }}, but ' +
        'config-sync runs without Consul',
      labelsFrom: 'ringwatch_config_former_consul',
    },
  },
  {
    id: 'embedded-lost',
    severity: 'warning',
    title: 'documents missing',
    advice: "config-sync's embedded store lacks documents that are in force. Run `ringwatch config refill`.",
    find: (evidence) => findInConfigSync(evidence, READINESS.lost, (process) => !usesConsul(process)),
  },
  {
    id: 'unmerged',
    severity: 'warning',
    title: 'configuration unmerged',
    advice: 'Consul lacks documents of the embedded store. Run `ringwatch config merge`.',
    find: (evidence) => findInConfigSync(evidence, READINESS.unmerged),
  },
  {
    id: 'redis-copy',
    severity: 'warning',
    title: 'configuration copy unreachable',
    advice: 'A process that restarts while Consul is down uses its saved configuration. Check Redis.',
    find: (evidence) =>
      findOutages(evidence, ({ use }) => use === 'copy', 'the copy of the configuration is unavailable'),
    isTransient: true,
  },
  {
    id: 'config-sync',
    severity: 'warning',
    title: 'config-sync impaired',
    advice: `A readiness check of config-sync is not ok. ${SEE_HEALTH}`,
    find: ({ configSyncs }) =>
      findUnready(configSyncs, (name) => !Object.values<string>(READINESS).includes(name)),
    isTransient: true,
  },
  {
    id: 'gateway',
    severity: 'warning',
    title: 'gateway impaired',
    advice: 'A readiness check of a gateway is not ok. Its /readyz names the cause.',
    find: ({ gateways }) =>
      gateways && [
        ...findSilent(gateways),
        ...(findUnready(gateways, (name) => name !== UNCONFIGURED) ?? []),
      ],
    isTransient: true,
  },
  {
    id: 'clock-hold',
    severity: 'warning',
    title: 'deletion held',
    advice:
      'The broker was down, or its clock has jumped. Correct a wrong clock, or run `ringwatch clock ' +
      "confirm` with today's date.",
    find: ({ brokers }) => brokers && summarizeHolds(brokers),
    findAtStart: ({ brokers = [] }) => describeLongHolds(brokers),
  },
  {
    id: 'recovery-key',
    severity: 'warning',
    title: 'recovery key not exported',
    advice: 'The secrets in the backups would be lost with the server. Run `ringwatch store export-key`.',
    find: ({ keyWarnings }) => keyWarnings,
  },
  {
    // The operator has chosen the value, and may keep it.
    id: 'host-retention',
    severity: 'notice',
    title: 'short host retention',
    advice: 'A silent host is deleted before its history expires.',
    find: ({ brokers }) =>
      brokers && [...new Set(brokers.flatMap(({ status }) => status?.hostRetentionWarning ?? []))],
  },
];

function findLockedOut({ brokers }: Evidence): string[] | undefined {
  const lockedOut = brokers?.find(({ status }) => status?.lockedOut)?.status?.lockedOut;
  if (lockedOut === undefined) return brokers && [];
  const { hosts, flags, isMoved = false } = lockedOut;
  const cause = isMoved ? 'has another address; join them again, or' : 'runs without --listen;';
  return [
    `the agents of ${hosts} joined machine(s) are locked out, because the system ${cause} start with ` +
      `${flags}, or run "ringwatch join release HOST" for each machine that is gone`,
  ];
}

function findFormerHosts({ brokers }: Evidence): string[] | undefined {
  const found = brokers?.flatMap(({ status }) => status?.formerHosts ?? []);
  if (found?.[0] === undefined) return found && [];
  const count = found.reduce((sum, { hosts }) => sum + hosts, 0);
  return [
    `${count} host(s) of a former data folder, such as ${found[0].example}, have history in the store but ` +
      `do not report. ${FORMER_HOSTS_REMEDY}`,
  ];
}

function findOutages(
  { brokers }: Evidence,
  isChecked: (backend: BackendState) => boolean,
  effect: string,
): string[] | undefined {
  if (brokers === undefined) return undefined;
  return mergeBackends(brokers)
    .filter((backend) => isChecked(backend) && backend.unreachableFrom.length > 0)
    .map((backend) => {
      const names = backend.unreachableFrom.join(', ');
      return `${nameBackend(backend)} is unreachable from ${names}: ${effect}`;
    });
}

/** Brokers retry every few seconds, so a direct response of config-sync is more recent than their view. */
function findConfigSyncOutages(evidence: Evidence): string[] | undefined {
  const { configSyncs = [] } = evidence;
  if (configSyncs.length > 0) return findSilent(configSyncs);
  return findOutages(evidence, ({ use }) => use === 'config-sync', 'the configuration cannot be changed');
}

function findSilent(processes: readonly ProcessEvidence[]): string[] {
  return processes.flatMap((process) =>
    process.error === undefined ? [] : [`${describeProcess(process)} does not respond: ${process.error}`],
  );
}

function findUnready(
  processes: readonly ProcessEvidence[] | undefined,
  isChecked: (name: string) => boolean = () => true,
): string[] | undefined {
  return processes?.flatMap((process) =>
    Object.entries(process.checks ?? {})
      .filter(([name, { state }]) => isChecked(name) && state !== 'ok')
      .map(([, { state, detail = state }]) => `${describeProcess(process)}: ${detail}`),
  );
}

/** Returns the details of one readiness check. They name their subject, so they need no prefix. */
function findInConfigSync(
  { configSyncs = [] }: Evidence,
  name: string,
  isChecked: (process: ProcessEvidence) => boolean = () => true,
): string[] | undefined {
  const responding = configSyncs.filter(({ checks }) => checks !== undefined);
  if (responding.length === 0) return undefined;
  return [...new Set(responding.filter(isChecked).flatMap(({ checks }) => checks?.[name]?.detail ?? []))];
}

function usesConsul({ checks }: ProcessEvidence): boolean {
  return checks?.['consul'] !== undefined;
}

function describeProcess({ name, address }: ProcessEvidence): string {
  return address === undefined ? name : `${name} (${address})`;
}
