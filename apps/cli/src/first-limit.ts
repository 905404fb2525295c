/** The limit that a cluster reaches first when its load grows. */
import { asLines, plural, type Status } from '@ringwatch/operator-client';

type LimitUse = NonNullable<Status['capacity']>[number];

export interface FirstLimit extends LimitUse {
  readonly broker: string;
}

const LIMITS: Readonly<Record<LimitUse['limit'], string>> = {
  store: 'the size of the history (the disk, or --store-bytes-max)',
  disk: 'the disk for the history and the hourly rollups (rollupRetentionMs)',
  log: 'the size of the log (the disk and the memory, or --log-bytes-max)',
  head: "the memory for recent samples (the broker's memory, or --query-head-bytes)",
  series: 'the series budget (--memory-bytes)',
  cpu: "the main thread's core",
  redis: 'the memory of the Redis (maxmemory, or its machine)',
};

/** Unreachable brokers do not count. */
export function findFirstLimit(
  brokers: readonly { readonly name: string; readonly status: Status | undefined }[],
): FirstLimit | undefined {
  const uses = brokers.flatMap(({ name, status }) =>
    (status?.capacity ?? []).map((use) => ({ ...use, broker: name })),
  );
  return uses.toSorted((a, b) => b.used - a.used)[0];
}

export function formatFirstLimit(first: FirstLimit | undefined): string {
  if (first === undefined) return '';
  const { limit, broker, used, daysLeft } = first;
  const percent = used < 0.01 ? 'under 1' : Math.round(100 * used);
  // A newer broker may know further limits.
  const name = Object.hasOwn(LIMITS, limit) ? LIMITS[limit] : limit;
  const end = daysLeft === undefined ? '' : `, and fills it in about ${plural(Math.ceil(daysLeft), 'day')}`;
  return asLines([`first limit: ${name} of ${broker}; this load needs ${percent}% of it${end}`]);
}
