/** `/v1/agent/{service,check}/…`, `/v1/catalog/…` and `/v1/health/…` of the embedded Consul. */
import { Fault } from '@ringwatch/kernel';
import type { HealthStatus } from '../service/instance.ts';
import {
  indexed,
  json,
  text,
  unsupported,
  waitOf,
  type ConsulRequest,
  type ConsulResponse,
} from './request.ts';
import type { EmbeddedConsul } from './embedded-consul.ts';
import { Fields } from './fields.ts';
import { durationMs } from './go-duration.ts';
import { NODE, NODE_CHECK, NODE_ITEM } from './node-http.ts';
import type { NewCheck, ServiceTable, StoredCheck, StoredService } from './service-table.ts';

type Item = Readonly<Record<string, unknown>>;

const STATUSES: readonly unknown[] = ['passing', 'warning', 'critical'] satisfies HealthStatus[];
const TOLD: Readonly<Record<string, HealthStatus>> = { pass: 'passing', warn: 'warning', fail: 'critical' };
/** Consul truncates the output of a check to this length. */
const OUTPUT_CHARS_MAX = 4_096;
/** Check types that need a real agent to run them. */
const PROBES = [
  'HTTP',
  'TCP',
  'GRPC',
  'Args',
  'ScriptArgs',
  'DockerContainerID',
  'AliasService',
  'AliasNode',
];

/** Returns undefined if the request matches none of these routes. */
export async function answerService(
  consul: EmbeddedConsul,
  request: ConsulRequest,
  [area, what = '', name = '', id = '']: readonly string[],
): Promise<ConsulResponse | undefined> {
  const asked = `${request.method} ${area}/${what}`;
  if (asked === 'PUT agent/service') return changeService(consul, request, name, id);
  if (asked === 'PUT agent/check') return changeCheck(consul, request, name, id);
  if (asked === 'PUT agent/maintenance') {
    await consul.change(({ services }) => setMaintenance(services, '', request.query));
    return json(200, null);
  }
  const read = READS[asked];
  if (read === undefined) return undefined;
  if (what === 'service' && name === '') throw new Fault('invalid_argument', 'Missing service name');
  const { index, body } = await consul.waitFor(
    'services',
    (services) => ({ index: services.index, body: read(services, name, request.query) }),
    waitOf(request),
  );
  if (body === undefined) return text(404, `unknown service ID: ${name}`);
  return area === 'agent' ? json(200, body) : indexed(json(200, body), index);
}

/** Read handlers by route. A handler returns undefined if the item does not exist. */
const READS: Readonly<
  Record<string, (services: ServiceTable, name: string, query: URLSearchParams) => unknown>
> = {
  'GET agent/services': (table) => Object.fromEntries(table.services.map((one) => [one.id, serviceOf(one)])),
  'GET agent/checks': (table) =>
    Object.fromEntries(table.checks.map((check) => [check.id, checkItem(table, check)])),
  'GET agent/service': (table, id) => {
    const service = table.get(id);
    return service && serviceOf(service);
  },
  'GET catalog/nodes': () => [NODE_ITEM],
  'GET catalog/services': ({ services }) => {
    const tags = new Map<string, Set<string>>();
    for (const { name, tags: own } of services) tags.set(name, new Set([...(tags.get(name) ?? []), ...own]));
    return Object.fromEntries(Array.from(tags, ([name, all]) => [name, [...all].sort()]));
  },
  'GET catalog/service': ({ services }, name, query) =>
    services.filter((one) => isSameName(one.name, name) && hasTags(one, query)).map(catalogItem),
  'GET catalog/node': ({ services }, name) =>
    isSameName(name, NODE)
      ? { Node: NODE_ITEM, Services: Object.fromEntries(services.map((one) => [one.id, serviceOf(one)])) }
      : null,
  'GET health/service': (table, name, query) => {
    const entries = table.services
      .filter((one) => isSameName(one.name, name) && hasTags(one, query))
      .map((one) => ({ Node: NODE_ITEM, Service: serviceOf(one), Checks: checksOf(table, one.id) }));
    const isPassing = ({ Checks }: (typeof entries)[number]): boolean =>
      Checks.every(({ Status }) => Status === 'passing');
    return query.has('passing') ? entries.filter(isPassing) : entries;
  },
  'GET health/checks': (table, name) =>
    allChecks(table).filter((check) => isSameName(check.ServiceName, name)),
  'GET health/node': (table, name) => (isSameName(name, NODE) ? allChecks(table) : []),
  'GET health/state': (table, state) =>
    allChecks(table).filter(({ Status }) => state === 'any' || Status === state),
};

async function changeService(
  consul: EmbeddedConsul,
  request: ConsulRequest,
  action: string,
  id: string,
): Promise<ConsulResponse | undefined> {
  if (action === 'register') {
    const fields = Fields.in(request.body);
    const service = newService(fields);
    const own = fields.object('Check');
    const checks = [...(own === undefined ? [] : [own]), ...fields.objects('Checks')].map(
      (check, i, { length }) => newCheck(check, service, length === 1 ? '' : `:${i + 1}`),
    );
    const isReplacing = request.query.get('replace-existing-checks') === 'true';
    await consul.change(({ services }) => services.register(service, checks, isReplacing));
    return text(200, '');
  }
  if (action === 'deregister') {
    await consul.change(({ services }) => services.deregister(id));
    return text(200, '');
  }
  if (action !== 'maintenance') return undefined;
  const isKnown = await consul.change(({ services }) => {
    if (services.get(id) === undefined) return false;
    setMaintenance(services, id, request.query);
    return true;
  });
  return isKnown ? text(200, '') : text(404, `No service registered with ID "${id}"`);
}

async function changeCheck(
  consul: EmbeddedConsul,
  request: ConsulRequest,
  action: string,
  id: string,
): Promise<ConsulResponse | undefined> {
  if (action === 'register') {
    const fields = Fields.in(request.body);
    const serviceId = fields.text('ServiceID');
    if (fields.text('Name') === '') throw new Fault('invalid_argument', 'Missing check name');
    await consul.change(({ services }) => {
      const service = services.get(serviceId);
      if (serviceId !== '' && service === undefined)
        throw new Fault('failed_precondition', `ServiceID "${serviceId}" does not exist`);
      services.registerCheck(newCheck(fields, service, ''));
    });
    return text(200, '');
  }
  if (action === 'deregister') {
    await consul.change(({ services }) => services.deregisterCheck(id));
    return text(200, '');
  }
  const told = action === 'update' ? Fields.in(request.body) : undefined;
  const status = told?.raw('Status') ?? TOLD[action];
  if (status === undefined && told === undefined) return undefined;
  if (!isStatus(status))
    throw new Fault('invalid_argument', `Invalid check status: '${JSON.stringify(status)}'`);
  const output = (told?.text('Output') ?? request.query.get('note') ?? '').slice(0, OUTPUT_CHARS_MAX);
  const ttlMs = await consul.change(({ services }) => {
    const check = services.check(id);
    if (check?.ttlMs === undefined)
      throw new Fault('failed_precondition', `CheckID "${id}" does not have associated TTL`);
    services.tell(id, status, output);
    return check.ttlMs;
  });
  if (status !== 'critical') consul.renew({ kind: 'check', id, afterMs: ttlMs });
  return text(200, '');
}

/** Maintenance mode is a critical check that hides the service, or the whole node, from discovery. */
function setMaintenance(services: ServiceTable, serviceId: string, query: URLSearchParams): void {
  const enable = query.get('enable');
  if (enable !== 'true' && enable !== 'false')
    throw new Fault('invalid_argument', 'Missing value for enable');
  const id = serviceId === '' ? '_node_maintenance' : `_service_maintenance:${serviceId}`;
  if (enable === 'false') return services.deregisterCheck(id);
  const output = query.get('reason') ?? 'Maintenance mode is enabled, but no reason was provided.';
  const name = serviceId === '' ? 'Node Maintenance Mode' : 'Service Maintenance Mode';
  services.registerCheck({ id, name, status: 'critical', output, serviceId });
}

function newService(fields: Fields): Omit<StoredService, 'createIndex' | 'modifyIndex'> {
  const name = fields.text('Name');
  if (name === '') throw new Fault('invalid_argument', 'Missing service name');
  if (fields.text('Kind') !== '') throw unsupported('service mesh');
  const weights = fields.object('Weights');
  return {
    id: fields.text('ID') || name,
    name,
    address: fields.text('Address'),
    port: fields.number('Port') ?? 0,
    tags: fields.texts('Tags'),
    meta: fields.textsByName('Meta'),
    weights: { Passing: weights?.number('Passing') ?? 1, Warning: weights?.number('Warning') ?? 1 },
  };
}

/** @param place suffix of the default check ID, for a service with several checks. */
function newCheck(
  fields: Fields,
  service: Pick<StoredService, 'id' | 'name'> | undefined,
  place: string,
): NewCheck {
  const probe = PROBES.find((name) => ![undefined, ''].includes(fields.raw(name) as undefined));
  if (probe !== undefined) throw unsupported(`checks that an agent runs (${probe}): use a TTL check`);
  const [ttl, after, status] = ['TTL', 'DeregisterCriticalServiceAfter', 'Status'].map((name) =>
    fields.text(name),
  );
  if (ttl === undefined || ttl === '') throw new Fault('invalid_argument', 'Invalid check: TTL must be > 0');
  const ttlMs = durationMs('TTL', ttl);
  if (status !== '' && !isStatus(status))
    throw new Fault('invalid_argument', "Status for checks must 'passing', 'warning', 'critical'");
  const known = isStatus(status) ? { status } : {};
  return {
    id: fields.text('CheckID') || fields.text('ID') || checkIdOf(fields, service, place),
    name: fields.text('Name') || `Service '${service?.name}' check`,
    serviceId: service?.id ?? '',
    ttlMs,
    ...known,
    ...(after && { deregisterAfterMs: durationMs('time until deregistration', after) }),
  };
}

function checkIdOf(fields: Fields, service: Pick<StoredService, 'id'> | undefined, place: string): string {
  return service === undefined ? fields.text('Name') : `service:${service.id}${place}`;
}

function isStatus(value: unknown): value is HealthStatus {
  return STATUSES.includes(value);
}

function hasTags({ tags }: StoredService, query: URLSearchParams): boolean {
  return query.getAll('tag').every((tag) => tag === '' || tags.some((own) => isSameName(own, tag)));
}

/** Consul's catalog ignores case when it looks up a service, tag or node. */
function isSameName(a: string, b: string): boolean {
  return a.toLowerCase() === b.toLowerCase();
}

function serviceOf(service: StoredService): Item {
  return {
    ID: service.id,
    Service: service.name,
    Tags: service.tags,
    Address: service.address,
    Meta: service.meta,
    Port: service.port,
    Weights: service.weights,
    EnableTagOverride: false,
    CreateIndex: service.createIndex,
    ModifyIndex: service.modifyIndex,
  };
}

function catalogItem(service: StoredService): Item {
  const { Meta: NodeMeta, ...node } = NODE_ITEM;
  return {
    ...node,
    NodeMeta,
    ServiceID: service.id,
    ServiceName: service.name,
    ServiceTags: service.tags,
    ServiceAddress: service.address,
    ServiceWeights: service.weights,
    ServiceMeta: service.meta,
    ServicePort: service.port,
    CreateIndex: service.createIndex,
    ModifyIndex: service.modifyIndex,
  };
}

interface CheckItem extends Item {
  readonly Status: HealthStatus;
  readonly ServiceName: string;
}

function checkItem(table: ServiceTable, check: StoredCheck): CheckItem {
  const service = table.get(check.serviceId);
  return {
    Node: NODE,
    CheckID: check.id,
    Name: check.name,
    Status: check.status,
    Notes: '',
    Output: check.output,
    ServiceID: check.serviceId,
    ServiceName: service?.name ?? '',
    ServiceTags: service?.tags ?? [],
    Type: check.ttlMs === undefined ? '' : 'ttl',
    Definition: {},
    CreateIndex: check.createIndex,
    ModifyIndex: check.modifyIndex,
  };
}

const NODE_ALIVE_CHECK: CheckItem = {
  Node: NODE,
  CheckID: NODE_CHECK,
  Name: 'Serf Health Status',
  Status: 'passing',
  Notes: '',
  Output: 'Agent alive and reachable',
  ServiceID: '',
  ServiceName: '',
  ServiceTags: [],
  Type: '',
  Definition: {},
  CreateIndex: 1,
  ModifyIndex: 1,
};

function allChecks(table: ServiceTable): readonly CheckItem[] {
  return [NODE_ALIVE_CHECK, ...table.checks.map((check) => checkItem(table, check))];
}

/** Returns the checks that determine a service's health: its own and its node's. */
function checksOf(table: ServiceTable, serviceId: string): readonly CheckItem[] {
  const own = table.checks.filter((check) => check.serviceId === serviceId || check.serviceId === '');
  return [NODE_ALIVE_CHECK, ...own.map((check) => checkItem(table, check))];
}
