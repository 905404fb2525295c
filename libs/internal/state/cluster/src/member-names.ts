/** The names under which commands, pages, logs and alerts show brokers. */
import type { ClusterMember } from './cluster-topology.ts';

type Members = ReadonlyMap<string, Pick<ClusterMember, 'id' | 'name' | 'nodeId' | 'state'>>;

interface ListedMember {
  readonly state: string;
  readonly addresses: Readonly<Record<string, string>>;
}

/** A member without a name is shown by this many characters of its id. */
export const ID_PREFIX_CHARS = 8;

/**
 * Returns a member's unique name, or undefined if it has announced none. Members with the same process name
 * get a part of their id as a suffix, except for a member that replaces its stopped namesakes.
 */
export function memberNameOf(members: Members, id: string): string | undefined {
  const member = members.get(id);
  if (member?.name === undefined) return undefined;
  const { name, nodeId } = member;
  const namesakes = [...members.values()].filter((other) => other.id !== id && other.name === name);
  if (namesakes.every((other) => other.state !== 'active' && other.nodeId < nodeId)) return name;
  // The id of a broker with a certificate already has this form.
  return id.startsWith(`${name}.`) ? id : `${name}.${id.slice(0, ID_PREFIX_CHARS)}`;
}

/** True for a member that is down and whose address belongs to a member that joined later. */
export function isReplaced(member: ListedMember, members: readonly ListedMember[]): boolean {
  const later = members.slice(members.indexOf(member) + 1);
  return (
    member.state === 'down' && later.some(({ addresses }) => addresses['http'] === member.addresses['http'])
  );
}
