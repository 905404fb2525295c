/**
 * Assigns a series to a host. The host determines the partition, the rights, the routes and the retention of
 * the series, so this rule must never change.
 */

/** Returns the value of a series' label, or undefined or '' if the series lacks it. */
export type LabelLookup = (name: string) => string | undefined;

const PSEUDO_HOST_PREFIX = 'job:';
const PORT = /:\d+$/;

/** Returns `host_name`, else `instance` without its port, else `host`, else `job:` and the label `job`. */
export function hostOfSeries(label: LabelLookup): string {
  const instance = label('instance') ?? '';
  return (
    label('host_name') || withoutPort(instance) || label('host') || PSEUDO_HOST_PREFIX + (label('job') ?? '')
  );
}

/** Returns true for an id that {@link hostOfSeries} gives to series that name no machine. */
export function isPseudoHost(hostId: string): boolean {
  return hostId.startsWith(PSEUDO_HOST_PREFIX);
}

/** Only `name:port` and `[address]:port` have a port. The colons of a bare IPv6 address or a URL stay. */
function withoutPort(instance: string): string {
  const host = instance.slice(0, instance.length - (PORT.exec(instance.slice(-6))?.[0].length ?? 0));
  if (host.startsWith('[') && host.endsWith(']')) return host.slice(1, -1);
  return host.includes(':') ? instance : host;
}

/** False only if a canonical series key lacks the label `host_name`. It does not parse the key. */
export function hasHostName(key: string): boolean {
  return key.includes('host_name="');
}
