/** Judges whether a Redis can keep moved history. It uses only INFO, because managed servers lack CONFIG. */

/** A move leaves the remaining memory to new data. */
const FULLNESS_MAX = 0.9;
const MIB = 1024 * 1024;

/** One primary. A field is undefined if the server does not report it. */
export interface PrimaryFacts {
  readonly usedBytes?: number | undefined;
  /** `maxmemory`, or the machine's memory if there is no limit. */
  readonly limitBytes?: number | undefined;
  readonly evictionPolicy?: string | undefined;
  readonly evictedKeys?: number | undefined;
  readonly hasAof?: boolean | undefined;
  readonly hasFailedSave: boolean;
  readonly replicas: number;
  /** The replication offsets of the primary, and of its slowest replica. */
  readonly offset?: number | undefined;
  readonly replicatedOffset?: number | undefined;
}

export interface DestinationFinding {
  readonly check: 'capacity' | 'persistence' | 'eviction';
  /** False for a warning. */
  readonly isFailure: boolean;
  readonly detail: string;
}

export function parsePrimaryFacts(info: string): PrimaryFacts {
  const fields = new Map(Array.from(info.matchAll(/^(\w+):(.*?)\r?$/gm), ([, name, value]) => [name, value]));
  const readNumber = (name: string): number | undefined => {
    const value = Number.parseInt(fields.get(name) ?? '', 10);
    return Number.isSafeInteger(value) ? value : undefined;
  };
  const offsets = Array.from(info.matchAll(/^slave\d+:.*state=online,offset=(\d+)/gm), ([, offset]) =>
    Number(offset),
  );
  return {
    usedBytes: readNumber('used_memory'),
    limitBytes: readNumber('maxmemory') || readNumber('total_system_memory') || undefined,
    evictionPolicy: fields.get('maxmemory_policy'),
    evictedKeys: readNumber('evicted_keys'),
    hasAof: fields.has('aof_enabled') ? fields.get('aof_enabled') === '1' : undefined,
    hasFailedSave: ['aof_last_write_status', 'rdb_last_bgsave_status'].some(
      (name) => fields.get(name) === 'err',
    ),
    replicas: readNumber('connected_slaves') ?? 0,
    offset: readNumber('master_repl_offset'),
    replicatedOffset: offsets.length === 0 ? undefined : Math.min(...offsets),
  };
}

/** Returns the worst finding of each check. @param addedBytes are assumed to spread evenly. */
export function checkDestination(
  primaries: readonly PrimaryFacts[],
  addedBytes: number,
): DestinationFinding[] {
  const checks = [
    (primary: PrimaryFacts) => checkCapacity(primary, addedBytes / primaries.length),
    checkPersistence,
    checkEviction,
  ];
  return checks.flatMap((check) => {
    const findings = primaries.flatMap((primary) => check(primary) ?? []);
    return findings.find(({ isFailure }) => isFailure) ?? findings[0] ?? [];
  });
}

/** As {@link checkDestination}, but a risk that the history already runs in `source` is only a warning. */
export function compareDestination(
  source: readonly PrimaryFacts[],
  primaries: readonly PrimaryFacts[],
  addedBytes: number,
): DestinationFinding[] {
  const risks = checkDestination(source, 0).filter(
    ({ check, isFailure }) => isFailure && check !== 'capacity',
  );
  return checkDestination(primaries, addedBytes).map((finding) =>
    risks.some(({ check }) => check === finding.check) ? { ...finding, isFailure: false } : finding,
  );
}

function checkCapacity(
  { usedBytes, limitBytes }: PrimaryFacts,
  addedBytes: number,
): DestinationFinding | undefined {
  if (usedBytes === undefined || limitBytes === undefined) return unreported('capacity', 'the free memory');
  if (usedBytes + addedBytes <= limitBytes * FULLNESS_MAX) return undefined;
  const detail =
    `a primary needs about ${Math.ceil((usedBytes + addedBytes) / MIB)} MiB, which exceeds ` +
    `${FULLNESS_MAX * 100}% of its ${Math.round(limitBytes / MIB)} MiB; raise maxmemory, or add memory`;
  return { check: 'capacity', isFailure: true, detail };
}

function checkPersistence({ hasAof, hasFailedSave, replicas }: PrimaryFacts): DestinationFinding | undefined {
  const check = 'persistence';
  if (hasFailedSave)
    return { check, isFailure: true, detail: 'a primary cannot write its files; check its disk and its log' };
  if (hasAof === undefined) return unreported(check, 'the persistence');
  if (hasAof) return undefined;
  const risk =
    replicas === 0
      ? ' and no replica, so a crash loses history'
      : ', so only its replicas protect the history';
  return {
    check,
    isFailure: replicas === 0,
    detail: `a primary has no append-only file${risk}; set appendonly yes`,
  };
}

function checkEviction({ evictionPolicy }: PrimaryFacts): DestinationFinding | undefined {
  if (evictionPolicy === undefined) return unreported('eviction', 'the eviction policy');
  if (evictionPolicy === 'noeviction') return undefined;
  const detail = `a primary has maxmemory-policy ${evictionPolicy}, which drops history; use noeviction`;
  return { check: 'eviction', isFailure: true, detail };
}

function unreported(check: DestinationFinding['check'], subject: string): DestinationFinding {
  return {
    check,
    isFailure: false,
    detail: `INFO does not report ${subject}; check it with the server's provider`,
  };
}
