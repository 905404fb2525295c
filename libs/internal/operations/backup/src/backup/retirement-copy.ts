/** Backs up and restores the retirements of hosts (decision 0067). */
import type { BrokerQueries } from '@ringwatch/broker-client';
import { HostSource, HostStatus, type Host } from '@ringwatch/contracts';
import { toFault } from '@ringwatch/kernel';
import { plural, retryRead } from '@ringwatch/operator-client';

/** A line of the part `retirements`. */
export interface BackupRetirement {
  readonly hostId: string;
  readonly by: string;
  readonly atMs: number;
  /** Identifies the host's record. A restored record has a later time. */
  readonly firstSeenMs: number;
  /** The time of the host's newest data, on its own clock. */
  readonly latestMs: number;
}

export interface RestoredRetirements {
  /** The hosts of the backup's retirements that are retired now. */
  readonly count: number;
  readonly gaps: readonly string[];
}

type HostLister = Pick<BrokerQueries, 'listHosts'>;

/** Yields JSON texts. `onGap` is called for each partition that cannot be read. */
export async function* readRetirements(
  queries: HostLister,
  isWanted: (hostId: string) => boolean,
  onGap: (cause: string) => void,
): AsyncGenerator<string[]> {
  for await (const hosts of listHosts(queries, true, onGap)) {
    const retirements = hosts.filter(({ hostId }) => isWanted(hostId)).flatMap(toRetirement);
    if (retirements.length > 0) yield retirements.map((retirement) => JSON.stringify(retirement));
  }
}

/** Retires the hosts that exist already. It is idempotent, and reports failures as gaps. */
export async function restoreRetirements(
  queries: HostLister & Pick<BrokerQueries, 'retireHost'>,
  retirements: readonly BackupRetirement[],
): Promise<RestoredRetirements> {
  if (retirements.length === 0) return { count: 0, gaps: [] };
  const byHost = new Map(retirements.map((retirement) => [retirement.hostId, retirement]));
  const causes = new Set<string>();
  let count = 0;
  try {
    for await (const hosts of listHosts(queries, undefined, (cause) => causes.add(cause))) {
      for (const host of hosts) {
        const retirement = byHost.get(host.hostId);
        if (retirement === undefined) continue;
        if (host.retiredAtMs === undefined) {
          if (hasReturned(host, retirement)) continue;
          await queries.retireHost({ hostId: host.hostId, by: retirement.by });
        }
        count++;
      }
    }
  } catch (error) {
    causes.add(toFault(error).detail);
  }
  const subject = `up to ${plural(retirements.length - count, 'retirement')}`;
  return { count, gaps: Array.from(causes, (cause) => `cannot restore ${subject}: ${cause}`) };
}

/** A scraper keeps sending `up` for a machine that is gone, so only newer reports show a return. */
function hasReturned(host: Host, { firstSeenMs, atMs, latestMs }: BackupRetirement): boolean {
  const isOriginalRecord = host.firstSeenMs === firstSeenMs;
  if (isOriginalRecord) return true;
  return host.source !== HostSource.SAMPLES && toMs(host.latestTimestamp) > Math.max(atMs, latestMs);
}

function toRetirement(host: Host): BackupRetirement[] {
  const { hostId, retiredAtMs: atMs, retiredBy: by = '', firstSeenMs } = host;
  return atMs === undefined ? [] : [{ hostId, by, atMs, firstSeenMs, latestMs: toMs(host.latestTimestamp) }];
}

async function* listHosts(
  queries: HostLister,
  retired: true | undefined,
  onGap: (cause: string) => void,
): AsyncGenerator<readonly Host[]> {
  const filter = { labels: {}, status: HostStatus.UNSPECIFIED, includeUnlisted: true, retired };
  let after = '';
  do {
    const request = { ...filter, after, limit: 0 };
    const reply = await retryRead(() => queries.listHosts(request));
    for (const { why } of reply.completeness?.missing ?? []) onGap(why);
    yield reply.hosts;
    after = reply.nextAfter;
  } while (after !== '');
}

/** A host without data has no finite timestamp, which JSON could not hold. */
function toMs(seconds: number): number {
  return Math.max(0, Math.round(seconds * 1_000));
}
