import { isIP } from 'node:net';
import { isLoopback } from '@ringwatch/kernel';
import { APPS, type App, type Machine, type Settings } from './inventory.ts';
import { show, type Mapping } from './mapping.ts';
import { readSettings, type SettingsByApp } from './read-settings.ts';
import {
  ADDRESS,
  CERTIFICATE_NAME,
  LISTEN_ADDRESS,
  matching,
  NAME,
  SSH_TARGET,
  toCanonicalName,
  type ValueFormat,
} from './value-formats.ts';

const MACHINES_MAX = 1_000;
const NAMES_MAX = 16;
/** A certificate holds 64 patterns, and one of them is the machine's name. */
const HOSTS_MAX = 63;

const APP: ValueFormat = {
  accepts: (text) => APPS.includes(text as App),
  expected: `a list of ${APPS.join(', ')}, such as [broker, agent]`,
};
const HOST_PATTERN = matching(
  /^[!-~]{1,255}$/,
  'a host id or a pattern with *, of 1 to 255 ASCII characters',
);

/** @param shared the settings of all machines, which a machine's own settings override by key. */
export function readMachines(root: Mapping, shared: SettingsByApp): Machine[] {
  const section = root.child('machines');
  const count = section?.fields.size ?? 0;
  if (section === undefined || count === 0) {
    root.fail('machines', 'no machine is listed; add one, such as m1: { address: 10.0.0.1, apps: [broker] }');
    return [];
  }
  if (count > MACHINES_MAX) {
    root.fail(
      'machines',
      `${count} machines exceed the limit of ${MACHINES_MAX}; give further agents a token`,
    );
    return [];
  }
  const machines: Machine[] = [];
  for (const name of section.fields.keys()) {
    if (!NAME.accepts(name)) section.fail(name, `invalid machine name; expected ${NAME.expected}`);
    const machine = readMachine(name, section.child(name) as Mapping, shared);
    checkAgainstEarlier(machine, machines, section);
    machines.push(machine);
  }
  return machines;
}

function readMachine(name: string, mapping: Mapping, shared: SettingsByApp): Machine {
  mapping.allowOnly(['address', 'listen', 'apps', 'names', 'zone', 'ssh', 'hosts', 'settings']);
  const address = toCanonicalName(mapping.required('address', ADDRESS));
  const names = mapping.list('names', CERTIFICATE_NAME, NAMES_MAX).map(toCanonicalName);
  const apps = readApps(mapping, shared);
  const hosts = mapping.list('hosts', HOST_PATTERN, HOSTS_MAX);
  if (!mapping.fields.has('hosts') && reportsOtherHosts(apps.get('agent')))
    mapping.fail('hosts', `the agent reports for other hosts; list their patterns, or set hosts: ["*"]`);
  return {
    name,
    address,
    listen: readListenAddress(mapping, address),
    names: [...new Set(names)].filter((other) => other !== address),
    zone: mapping.optional('zone', NAME),
    ssh: mapping.optional('ssh', SSH_TARGET) ?? `root@${address}`,
    hosts: [...new Set([name, ...hosts])],
    apps,
  };
}

/**
 * A machine with a host name listens on all addresses by default. Its IP address may change, and Debian
 * resolves a machine's own name to 127.0.1.1.
 */
function readListenAddress(mapping: Mapping, address: string): string {
  const listen = mapping.optional('listen', LISTEN_ADDRESS);
  if (listen !== undefined) return toCanonicalName(listen);
  return isIP(address) !== 0 || isLoopback(address) ? address : '::';
}

function readApps(mapping: Mapping, shared: SettingsByApp): SettingsByApp {
  if (mapping.tree.isEmpty(mapping.fields.get('apps')))
    mapping.fail('apps', `the machine runs no app; set ${APP.expected}`);
  const listed = mapping.list('apps', APP, APPS.length);
  const section = mapping.child('settings');
  const own = readSettings(section);
  const apps = new Map<App, Settings>();
  for (const app of APPS) {
    if (listed.includes(app)) apps.set(app, new Map([...(shared.get(app) ?? []), ...(own.get(app) ?? [])]));
    else if (own.has(app))
      section?.fail(app, `the machine runs no ${app}; add it to apps, or remove this key`);
  }
  return apps;
}

function reportsOtherHosts(agent: Settings | undefined): boolean {
  const flags = /^(demo|prometheus-config|scrape|scrape-file|scrape-consul-(service|tag))$/;
  return [...(agent?.keys() ?? [])].some((key) => flags.test(key));
}

/** Names are compared without case, because they become folders, also on macOS. */
function checkAgainstEarlier(
  { name, address }: Machine,
  earlier: readonly Machine[],
  section: Mapping,
): void {
  const namesake = earlier.find((other) => other.name.toLowerCase() === name.toLowerCase());
  if (namesake !== undefined)
    section.fail(name, `the name differs from ${show(namesake.name)} only in case; rename one machine`);
  const neighbour = earlier.find((other) => other.address === address);
  if (neighbour !== undefined && address !== '')
    section.fail(name, `${show(neighbour.name)} has the address ${address} too; list each machine once`);
  const [first] = earlier;
  if (first === undefined || [first.address, address].includes('')) return;
  if (isLoopback(first.address) === isLoopback(address)) return;
  const cause = `${address} and ${first.address} of ${show(first.name)} cannot reach each other`;
  section.fail(name, `${cause}; replace the loopback address`);
}
