/** Declares who may call each gRPC method. A broker does not start if it serves an undeclared method. */
import { PACKAGE } from '@ringwatch/contracts';
import { METRICS_SERVICE } from '@ringwatch/otlp';
import type { RouteRights } from '@ringwatch/service/nest';
import { ROLES, type Role } from '@ringwatch/tls';

interface CallAccess {
  /** The right that a token needs. `member` refuses all tokens. */
  readonly right: RouteRights[string];
  /** The certificate roles that may call. */
  readonly roles: readonly Role[];
  /** True if the method applies a certificate's host limit. Otherwise it refuses such a certificate. */
  readonly enforcesHostLimit: boolean;
}

const SENDERS: CallAccess = { right: 'report', roles: ROLES, enforcesHostLimit: true };
/** A token that is limited to some hosts must query a gateway. */
const FLEET_READERS: CallAccess = { right: 'read:*', roles: ROLES, enforcesHostLimit: false };
const HOST_READERS: CallAccess = { ...FLEET_READERS, enforcesHostLimit: true };
const OPERATORS: CallAccess = { right: 'operate', roles: ['gateway', 'operator'], enforcesHostLimit: false };

function members(...roles: readonly Role[]): CallAccess {
  return { right: 'member', roles, enforcesHostLimit: false };
}

/** Only a service that is internal to the cluster is declared as a whole. */
const OWN_METHODS: Readonly<Record<string, CallAccess>> = {
  'AlertService/*': members('broker', 'gateway'),
  'DeletionService/*': members('gateway'),
  'ImportService/Push': OPERATORS,
  'ImportService/PushSamples': OPERATORS,
  'IngestService/Push': SENDERS,
  'IngestService/PushSamples': SENDERS,
  'IngestService/Upload': SENDERS,
  'LoadService/CountLoad': members('broker'),
  'LoadService/RankLoad': members('gateway'),
  'MonitorService/AggregateHosts': FLEET_READERS,
  'MonitorService/BatchQuery': FLEET_READERS,
  'MonitorService/DeleteHost': OPERATORS,
  'MonitorService/GetClientUses': OPERATORS,
  'MonitorService/GetCluster': FLEET_READERS,
  'MonitorService/GetHost': FLEET_READERS,
  'MonitorService/GetLatest': HOST_READERS,
  'MonitorService/GetMetrics': HOST_READERS,
  'MonitorService/GetRules': FLEET_READERS,
  'MonitorService/ListHosts': FLEET_READERS,
  'MonitorService/Query': FLEET_READERS,
  'MonitorService/StreamMetrics': FLEET_READERS,
  'MonitorService/Subscribe': FLEET_READERS,
  'MonitorService/TopHosts': FLEET_READERS,
  'PeerService/*': members('broker'),
  'RetirementService/RetireHost': OPERATORS,
  'RetirementService/RetireSelf': SENDERS,
  'RoutingService/GetLeaders': SENDERS,
  'RuleService/*': members('broker'),
  'SelfReportService/*': members('gateway', 'config-sync'),
  'SignOutService/*': members('broker', 'gateway'),
  'TargetService/ListTargets': members('broker', 'gateway'),
  'TargetService/ReportTargets': SENDERS,
};

const ACCESS_BY_PATH: ReadonlyMap<string, CallAccess> = new Map([
  [`/${METRICS_SERVICE}/Export`, SENDERS],
  ...Object.entries(OWN_METHODS).map(([method, access]): [string, CallAccess] => [
    `/${PACKAGE}.${method}`,
    access,
  ]),
]);

export const ROUTE_RIGHTS: RouteRights = Object.fromEntries(
  [...ACCESS_BY_PATH].map(([path, { right }]) => [`CALL ${path}`, right]),
);

export function rolesOf(path: string): readonly Role[] {
  return accessOf(path)?.roles ?? [];
}

export function enforcesHostLimit(path: string): boolean {
  return accessOf(path)?.enforcesHostLimit ?? false;
}

function accessOf(path: string): CallAccess | undefined {
  return ACCESS_BY_PATH.get(path) ?? ACCESS_BY_PATH.get(`${path.slice(0, path.lastIndexOf('/'))}/*`);
}
