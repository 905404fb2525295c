/**
 * Uses `/sys/class/net` to select the network interfaces to report. Containers add and remove interfaces all
 * the time, and reporting those would fill the brokers' schema tables.
 *
 * 1. Loopback and interfaces with a device are reported. Traffic through a bridge, bond, tunnel or veth also
 *    passes one of them or stays on this machine, so a sum counts it once.
 * 2. An interface whose master has a device (a virtual function under Hyper-V's netvsc) counts in its master.
 * 3. If no interface has a device, as in a container, all are reported except bridges, ports, taps,
 *    WireGuard, and interfaces on top of a reported one (VLANs).
 * 4. Without `/sys/class/net`, the names that container engines use are skipped.
 * 5. Interfaces requested by name are always reported.
 */
import { existsSync, readdirSync, readFileSync } from 'node:fs';
import { cacheSelection } from './cache-selection.ts';

/** Selects the interfaces to report from a list of names. */
export type ReportedInterfaces = (names: readonly string[]) => ReadonlySet<string>;

const CONTAINER_NAMES =
  /^(veth|docker|br-|cali|cni|flannel|lxc|lxdbr|virbr|vnet|tap|podman|cbr|nodelocaldns|kube-)/;

/** Selects interfaces by name alone, for systems without sysfs. */
export function reportedByName(names: readonly string[]): ReadonlySet<string> {
  return new Set(names.filter((name) => !CONTAINER_NAMES.test(name)));
}

/**
 * @param sys where sysfs is mounted.
 * @param further names that are always reported. `wg*` matches a prefix.
 */
export function reportedInterfaces(sys: string, further: readonly string[] = []): ReportedInterfaces {
  return cacheSelection((names) => {
    const chosen = byDevice(`${sys}/class/net`, names);
    return new Set(names.filter((name) => chosen.has(name) || further.some((one) => matches(one, name))));
  });
}

function byDevice(net: string, names: readonly string[]): ReadonlySet<string> {
  if (!existsSync(net)) return reportedByName(names);
  const has = (name: string, entry: string): boolean => existsSync(`${net}/${name}/${entry}`);
  const real = names.filter((name) => has(name, 'device'));
  const own = real.filter((name) => !has(name, 'master/device'));
  if (own.length > 0) return new Set(['lo', ...own]);
  const passedOn = ['master', 'bridge', 'tun_flags'];
  const candidates = new Set(
    names.filter((name) => !passedOn.some((entry) => has(name, entry)) && !isWireGuard(`${net}/${name}`)),
  );
  const isOnTop = (name: string): boolean => lowersOf(`${net}/${name}`).some((one) => candidates.has(one));
  return new Set([...candidates].filter((name) => !isOnTop(name)));
}

/** Returns the lower interfaces through which this interface sends its traffic. */
function lowersOf(folder: string): string[] {
  try {
    const entries = readdirSync(folder).filter((entry) => entry.startsWith('lower_'));
    return entries.map((entry) => entry.slice('lower_'.length));
  } catch {
    return [];
  }
}

function isWireGuard(folder: string): boolean {
  try {
    return readFileSync(`${folder}/uevent`, 'utf8').includes('DEVTYPE=wireguard');
  } catch {
    return false;
  }
}

function matches(pattern: string, name: string): boolean {
  return pattern.endsWith('*') ? name.startsWith(pattern.slice(0, -1)) : pattern === name;
}
