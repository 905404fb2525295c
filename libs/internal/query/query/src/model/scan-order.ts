/**
 * PromQL reads series by partition, host id and series key, from the head and from scans alike. A sum thus
 * does not depend on the broker, or on how much of its range the head has.
 */

export function compareCodeUnits(a: string, b: string): number {
  if (a === b) return 0;
  return a < b ? -1 : 1;
}

export function sortHosts(hosts: { readonly hostId: string }[]): void {
  hosts.sort((a, b) => compareCodeUnits(a.hostId, b.hostId));
}

/** Orders host ids by their UTF-8 bytes, which is the order of their code points. */
export function compareHostIds(a: string, b: string): number {
  let at = 0;
  while (at < a.length && a[at] === b[at]) at++;
  return (a.codePointAt(at) ?? -1) - (b.codePointAt(at) ?? -1);
}
