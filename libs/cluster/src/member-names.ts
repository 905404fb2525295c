/** The names under which commands, pages, logs and alerts show brokers. */
import type { ClusterMember } from './control-state.ts';

type Members = ReadonlyMap<string, Pick<ClusterMember, 'id' | 'name' | 'nodeId' | 'state'>>;

const ID_PREFIX_CHARS = 8;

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
