/** Compares the brokers' views of their cluster. A single broker cannot tell a broken link from a crash. */
import { nameOf, SILENT_MS, type ClusterState, type MemberState } from './cluster-problems.ts';

export interface ComparedViews {
  /** The view of the best-connected broker. */
  readonly cluster: ClusterState;
  /** One line for each broken link. */
  readonly brokenLinks: readonly string[];
}

/**
 * @param first the view of the broker that the command was given.
 * @param responses the views of the brokers that responded at their own addresses, by member id.
 */
export function compareViews(
  first: ClusterState,
  responses: readonly (readonly [string, ClusterState])[],
): ComparedViews {
  // Another broker may have taken over the address of a member. A broker is never silent to itself.
  const views = new Map(
    responses.filter(([id, view]) => view.id === first.id && findIn(view, id)?.silentMs === 0),
  );
  const isCut = (from: MemberState, to: MemberState): boolean => {
    const { isLinkBroken = false, silentMs = 0 } = findIn(views.get(from.id), to.id) ?? {};
    const isSlow = [from, to].some(({ slowResource }) => slowResource !== undefined);
    return !isSlow && (isLinkBroken || (silentMs > SILENT_MS && views.has(to.id)));
  };
  const { members } = first;
  const describe = ({ id, addresses }: MemberState): string =>
    `${nameOf(members, id)} (${addresses['http']})`;
  const links = members.flatMap((from, at) =>
    members.slice(at + 1).flatMap((to) => (isCut(from, to) || isCut(to, from) ? [[from, to]] : [])),
  );
  const ends = links.map((link) => link.map(describe).join(' and '));
  // Behind a port forward, only the first broker responds.
  if (links.length === 0)
    for (const member of members.filter(({ isLinkBroken }) => isLinkBroken))
      ends.push(`the queried broker and ${describe(member)}`);
  if (ends.length === 0) return { cluster: first, brokenLinks: [] };
  const [best = first] = [first, ...views.values()].toSorted((a, b) => countFaults(a) - countFaults(b));
  const remedy = 'both brokers run, so check the firewalls, routes and MTUs between them';
  return {
    cluster: { ...best, load: first.load },
    brokenLinks: ends.map((names) => `the link between ${names} is broken; ${remedy}`),
  };
}

function findIn(view: ClusterState | undefined, id: string): MemberState | undefined {
  return view?.members.find((member) => member.id === id);
}

function countFaults({ members, partitions }: ClusterState): number {
  const silent = members.filter(({ silentMs }) => silentMs > SILENT_MS);
  const leaderless = partitions.filter(({ leader }) => leader === undefined);
  return silent.length + leaderless.length;
}
