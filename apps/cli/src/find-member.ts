/** Resolves a broker argument: an id prefix, an address, or a process name such as `broker-2`. */
import { isReplaced } from '@ringwatch/cluster';
import type { Cluster, ClusterMember } from '@ringwatch/contracts';
import { parseHostPort, toCanonicalHost } from '@ringwatch/kernel';
import { Failure, shortId, type BrokerApi } from '@ringwatch/operator-client';
import { memberOf } from './cluster-view.ts';

/** @throws {Failure} unless exactly one member matches. */
export async function findMember(api: BrokerApi, cluster: Cluster, given: string): Promise<ClusterMember> {
  const address = given.replace(/^https?:\/\/|\/$/g, '');
  const isPrinted = ({ id, addresses }: ClusterMember): boolean =>
    [id, shortId(id), addresses['http']].includes(given);
  if (cluster.members.some(isPrinted)) return memberOf(cluster, given);
  const named = cluster.members.find(({ name }) => name === given);
  if (named !== undefined) return named;
  const members = await Promise.all(
    cluster.members.map(async (member) => {
      if (isReplaced(member, cluster.members)) return { member, name: member.name, addresses: [] };
      // Below cluster version 8, only the broker itself knows its name.
      const { name } = member.name === undefined ? await api.member(member).identity() : member;
      return { member, name, addresses: Object.values(member.addresses) };
    }),
  );
  const matches = members.filter(
    ({ member, name, addresses }) =>
      name === given ||
      (given !== '' && member.id.startsWith(given)) ||
      addresses.some((own) => matchesAddress(own, address)),
  );
  if (matches.length === 1) return (matches[0] as (typeof matches)[number]).member;
  const candidates = (matches.length === 0 ? members : matches).map(
    ({ member, name }) =>
      `${name ?? 'name unavailable'} (${member.addresses['http']}, ${shortId(member.id)})`,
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
export async function findZoneOrMember(
  api: BrokerApi,
  cluster: Cluster,
  given: string,
): Promise<readonly ClusterMember[]> {
  const zone = cluster.members.filter((member) => member.zone === given);
  return given !== '' && zone.length > 0 ? zone : [await findMember(api, cluster, given)];
}
