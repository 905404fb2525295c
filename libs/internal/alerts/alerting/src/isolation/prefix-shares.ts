/**
 * Divides a whole among hosts by the prefixes of their ids: where ids diverge, each next character gets an
 * equal part. Stored series do not name their sender, but a limited sender's hosts have a common prefix, such
 * as `web-`. Any number of such hosts thus shares one part, and leaves the other parts to the other hosts.
 */

/** Returns N for each host whose share is 1/N. */
export function divideByPrefix(hostIds: Iterable<string>): Map<string, number> {
  const divisors = new Map<string, number>();
  const groups = [{ members: [...new Set(hostIds)], position: 0, divisor: 1 }];
  for (let group = groups.pop(); group !== undefined; group = groups.pop()) {
    const { members, divisor } = group;
    if (members.length < 2) {
      for (const hostId of members) divisors.set(hostId, divisor);
      continue;
    }
    const position = findDivergence(members, group.position);
    const branches = new Map<string, string[]>();
    for (const hostId of members) {
      branches.getOrInsert(hostId.charAt(position), []).push(hostId);
    }
    for (const branch of branches.values())
      groups.push({ members: branch, position: position + 1, divisor: divisor * branches.size });
  }
  return divisors;
}

/** Returns the first position from `start` at which two of the distinct ids differ. */
function findDivergence(hostIds: readonly string[], start: number): number {
  const [first = ''] = hostIds;
  let position = start;
  while (hostIds.every((hostId) => hostId.charAt(position) === first.charAt(position))) position++;
  return position;
}
