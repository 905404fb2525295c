/** Collects the evidence for `ringwatch health` and `status` from the processes that the CLI can reach. */
import type { Cluster } from '@ringwatch/contracts';
import {
  compareViews,
  nameOf,
  SILENT_MS,
  type BrokerEvidence,
  type Evidence,
  type FiringAlert,
  type ProcessEvidence,
  type Severity,
} from '@ringwatch/health';
import { isLoopback, isWildcard, parseHostPort } from '@ringwatch/kernel';
import { describeUnexportedKey, findServerFolder, readKeyState } from '@ringwatch/launcher';
import { BrokerApi, isThisMachine, type GlobalFlags, type Status } from '@ringwatch/operator-client';

const PROBE_MS = 3_000;
/** A firewall may drop the probe of an address that the user has not given, which must not delay a script. */
const REMOTE_PROBE_MS = 1_000;

export interface EvidenceFlags extends GlobalFlags {
  readonly gateway?: string;
  readonly configSync?: string;
  /** The data folder of the system, if the command has found it. */
  readonly data?: string;
}

interface QueriedBroker extends BrokerEvidence {
  readonly status: Status | undefined;
}

export interface CollectedEvidence extends Evidence {
  readonly brokers: readonly QueriedBroker[];
}

/** @param status the status of the broker that `api` has selected. */
export async function collectEvidence(
  api: BrokerApi,
  flags: EvidenceFlags,
  cluster: Cluster,
  status: Status,
): Promise<CollectedEvidence> {
  const [views, brokers, gateways, configSyncs] = await Promise.all([
    readViews(api, cluster),
    readBrokers(api, cluster, status),
    probeGiven('gateway', flags.gateway, flags),
    flags.configSync === undefined
      ? probeKnownConfigSync(api, status)
      : probeGiven('config-sync', flags.configSync, flags),
  ]);
  const { problems = [], warnings = [] } = status;
  const alerts = [...parseAlerts(problems, 'problem'), ...parseAlerts(warnings, 'warning')];
  const data = findServerFolder(cluster, status, flags.data);
  const keyWarnings = data && readKeyState(data) === 'used' ? [describeUnexportedKey(data)] : [];
  return { ...views, brokers, gateways, configSyncs, alerts, keyWarnings };
}

/** The other views matter even if the first shows no fault: a link between two of them may be cut. */
export async function readViews(api: BrokerApi, first: Cluster): Promise<ReturnType<typeof compareViews>> {
  const requests = first.members.map(async (member) => {
    const view = await api.member(member).ownView().catch(ignore);
    return view === undefined ? [] : [[member.id, view] as const];
  });
  const responses = await Promise.all(requests);
  return compareViews(first, responses.flat());
}

/** A broker that does not respond adds no evidence: the cluster's view shows whether it runs. */
async function readBrokers(api: BrokerApi, { members }: Cluster, first: Status): Promise<QueriedBroker[]> {
  const requests = members.map(async (member): Promise<QueriedBroker> => {
    const broker = api.reach(member, members);
    // A frozen broker must not delay the command for long.
    const timeoutMs = member.silentMs > SILENT_MS ? PROBE_MS : undefined;
    const [checks, status, clock] = await Promise.all([
      broker.readiness(timeoutMs).catch(ignore),
      members.length === 1 ? first : broker.status(timeoutMs).catch(ignore),
      broker.ownClock().catch(ignore),
    ]);
    return { name: nameOf(members, member.id), address: member.addresses['http'], checks, status, clock };
  });
  const brokers = await Promise.all(requests);
  if (brokers.some(({ status }) => status !== undefined)) return brokers;
  // Behind a port forward, only the given address responds.
  const [checks, clock] = await Promise.all([api.readiness().catch(ignore), api.ownClock().catch(ignore)]);
  return [{ name: first.name, checks, status: first, clock }];
}

function probeGiven(
  name: string,
  addresses: string | undefined,
  flags: GlobalFlags,
): Promise<ProcessEvidence[]> {
  const servers = (addresses?.split(',') ?? []).map((broker) =>
    BrokerApi.of({ ...flags, broker }, `--${name}`),
  );
  return Promise.all(servers.map((server) => probe(name, server, PROBE_MS)));
}

/** A failed probe is no evidence, because config-sync may be closed to this machine. */
async function probeKnownConfigSync(api: BrokerApi, { backends = [] }: Status): Promise<ProcessEvidence[]> {
  const url = backends.find(({ use }) => use === 'config-sync')?.address;
  if (url === undefined || !URL.canParse(url)) return [];
  const address = new URL(url).host;
  const host = parseHostPort(address)?.host ?? address;
  const isLocal = isLoopback(host) || isWildcard(host);
  if (isLocal && !(await isThisMachine(api.hostname))) return [];
  const evidence = await probe('config-sync', api.at(address), isLocal ? PROBE_MS : REMOTE_PROBE_MS);
  return evidence.checks === undefined ? [] : [evidence];
}

async function probe(name: string, server: BrokerApi, timeoutMs: number): Promise<ProcessEvidence> {
  const address = new URL(server.endpoint.url).host;
  try {
    const checks = await server.readiness(timeoutMs);
    return checks === undefined
      ? { name, address, error: '/readyz lists no checks' }
      : { name, address, checks };
  } catch (error) {
    const { message, code } = error as NodeJS.ErrnoException;
    return { name, address, error: message || code };
  }
}

/** Each line is `RULE: SUMMARY`. */
export function parseAlerts(lines: readonly string[], severity: Severity): FiringAlert[] {
  return lines.map((text) => ({ rule: text.split(':', 1)[0] ?? '', severity, text }));
}

function ignore(): undefined {
  return undefined;
}
