/** Resolves a broker argument: an id prefix, an address, or a process name such as `broker-2`. */
import { isReplaced } from '@ringwatch/cluster';
import type { Cluster, ClusterMember } from '@ringwatch/contracts';
import { parseHostPort, toCanonicalHost } from '@ringwatch/kernel';
import { Failure, shortId } from '@ringwatch/operator-client';
import { memberOf } from './cluster-view.ts';

/** @throws {Failure} unless exactly one member matches. */
export function findMember(cluster: Cluster, given: string): ClusterMember {
  const address = given.replace(/^https?:\/\/|\/$/g, '');
  const isPrinted = ({ id, addresses }: ClusterMember): boolean =>
    [id, shortId(id), addresses['http']].includes(given);
  if (cluster.members.some(isPrinted)) return memberOf(cluster, given);
  const named = cluster.members.find(({ name }) => name === given);
  if (named !== undefined) return named;
  const hasAddress = (member: ClusterMember): boolean =>
    !isReplaced(member, cluster.members) &&
    Object.values(member.addresses).some((own) => matchesAddress(own, address));
  const matches = cluster.members.filter(
    (member) => (given !== '' && member.id.startsWith(given)) || hasAddress(member),
  );
  if (matches.length === 1) return matches[0] as ClusterMember;
  const candidates = (matches.length === 0 ? cluster.members : matches).map(
    ({ id, name, addresses }) => `${name ?? 'name unavailable'} (${addresses['http']}, ${shortId(id)})`,
  );
  const problem = matches.length === 0 ? `no broker ${given}` : `${given} matches ${matches.length} brokers`;
  throw new Failure(`${problem}; use a name, address or id of: ${candidates.join(', ')}`);
}

/** @param given a host in any spelling, with or without a port. */
function matchesAddress(address: string, given: string): boolean {
  const own = parseHostPort(address);
  if (own === undefined) return false;
  const { host, port } = parseHostPort(given) ?? { host: given, port: own.port };
  const spellings = host === 'localhost' ? [host, '127.0.0.1', '::1'] : [toCanonicalHost(host)];
  return port === own.port && spellings.includes(toCanonicalHost(own.host));
}

/** All members of the zone that `given` names, or the one that {@link findMember} finds. */
export function findZoneOrMember(cluster: Cluster, given: string): readonly ClusterMember[] {
  const zone = cluster.members.filter((member) => member.zone === given);
  return given !== '' && zone.length > 0 ? zone : [findMember(cluster, given)];
}
