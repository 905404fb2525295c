/**
 * Keeps a client with a host scope from writing series that pass for another host's. The scope covers the
 * owner of a series, but queries and alerts identify a series by `instance` and `job`.
 */
import { Fault, isSystemHost } from '@ringwatch/kernel';
import { preview } from '@ringwatch/metrics';
import {
  HostSamples,
  labelLookupOf,
  ownerOfSeries,
  REPORT_JOB,
  SYSTEM_JOB,
  type LabelLookup,
} from '@ringwatch/samples';
import type { KnownMachines } from './known-machines.ts';
import type { SampleRefusals } from './sample-refusals.ts';

/** Every machine has these addresses, so they identify none. */
const LOOPBACK = /^(localhost|127(\.\d+){3}|::1?|0\.0\.0\.0)$/;

/** The foreign hosts that a series names. */
interface Claim {
  readonly hostIds: readonly string[];
  /** True if the series is refused whether or not those hosts exist. */
  readonly isForbidden: boolean;
}

type InScope = (hostId: string) => boolean;

/**
 * Returns the samples that pass for no foreign host, and records the others in `refusals`.
 * @throws {Fault} as {@link KnownMachines.filter}.
 */
export async function filterForeignClaims(
  hosts: readonly HostSamples[],
  isInScope: InScope,
  machines: KnownMachines,
  refusals: SampleRefusals,
): Promise<readonly HostSamples[]> {
  const byTarget = new Map<string, Claim>();
  const claimOfKey = (key: string): Claim => {
    const label = labelLookupOf(key);
    const instance = label('instance');
    const target: Record<string, string | undefined> = instance ? { instance } : { host: label('host') };
    target['job'] = label('job');
    const id = JSON.stringify(target);
    const claim = byTarget.getOrInsertComputed(id, () => claimOf((name) => target[name], isInScope));
    return claim;
  };
  const claimed = hosts.map((host) => ({ host, claims: host.keys.map(claimOfKey) }));
  const doubtful = [...byTarget.values()].flatMap(({ hostIds, isForbidden }) => (isForbidden ? [] : hostIds));
  const known = await machines.filter(new Set(doubtful));
  const victimOf = ({ hostIds, isForbidden }: Claim): string | undefined =>
    hostIds.find((hostId) => isForbidden || known.has(hostId));
  if ([...byTarget.values()].every((claim) => victimOf(claim) === undefined)) return hosts;

  return claimed.flatMap(({ host, claims }) => {
    const own = new HostSamples(host.hostId);
    for (const [i, key] of host.keys.entries()) {
      const victim = victimOf(claims[i] as Claim);
      if (victim === undefined)
        own.add(key, host.timesMs[i] as number, host.values[i] as number, host.isStaleAt(i));
      else refusals.add(host.hostId, 1, () => foreignClaimFault(key, victim), i);
    }
    return own.size > 0 ? own : [];
  });
}

/** @param label the labels of a series without `host_name`. */
function claimOf(label: LabelLookup, isInScope: InScope): Claim {
  const job = label('job');
  const named = label('instance') ?? label('host');
  if (job === SYSTEM_JOB || isSystemHost(named ?? ''))
    return { hostIds: [named ?? SYSTEM_JOB], isForbidden: true };
  if (named === undefined) return { hostIds: [], isForbidden: false };
  const machine = ownerOfSeries(label, false);
  const isForeign = !isInScope(named) && !isInScope(machine) && !LOOPBACK.test(machine);
  if (isForeign) return { hostIds: [named, machine], isForbidden: job === REPORT_JOB };
  // The id of a reporting host may include a port, or be a loopback name.
  const mayBeHost = !isInScope(named) && (job === REPORT_JOB || !LOOPBACK.test(machine));
  return { hostIds: mayBeHost ? [named] : [], isForbidden: false };
}

function foreignClaimFault(key: string, hostId: string): Fault {
  const detail =
    `series ${preview(key, 300)}: its labels name ${preview(hostId)}, for which the client may not report; ` +
    'change the label instance or job, or add that host to the scope';
  return new Fault('permission_denied', detail, { reason: 'host_not_permitted' });
}
