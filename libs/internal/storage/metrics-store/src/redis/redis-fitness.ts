/** Judges whether a Redis can keep history. It uses only INFO, because managed servers lack CONFIG. */
import type { PrimaryFacts } from '@ringwatch/redis-client';

/** The remaining memory is left to new data. */
const FULLNESS_MAX = 0.9;
/** A merge of blocks needs memory for a second copy. */
export const SEALING_FULLNESS_MAX = 0.8;
const MIB = 1024 * 1024;

export interface FitnessFinding {
  readonly check: 'capacity' | 'persistence' | 'eviction';
  /** False for a warning. */
  readonly isFailure: boolean;
  readonly detail: string;
}

/** Returns the worst finding of each check. @param addedBytes are assumed to spread evenly. */
export function checkFitness(primaries: readonly PrimaryFacts[], addedBytes = 0): FitnessFinding[] {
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

/** Whether the servers can keep blocks, which the log cannot write again. Hidden settings count as unsafe. */
export function canSeal(primaries: readonly PrimaryFacts[]): boolean {
  const isSafe = ({ usedBytes = 0, limitBytes = Infinity, evictionPolicy, hasAof }: PrimaryFacts): boolean =>
    usedBytes < SEALING_FULLNESS_MAX * limitBytes && evictionPolicy !== undefined && hasAof !== undefined;
  return primaries.every(isSafe) && !checkFitness(primaries).some(({ isFailure }) => isFailure);
}

/** As {@link checkFitness}, but a risk that the history already runs in `source` is only a warning. */
export function compareDestination(
  source: readonly PrimaryFacts[],
  primaries: readonly PrimaryFacts[],
  addedBytes: number,
): FitnessFinding[] {
  const risks = checkFitness(source).filter(({ check, isFailure }) => isFailure && check !== 'capacity');
  return checkFitness(primaries, addedBytes).map((finding) =>
    risks.some(({ check }) => check === finding.check) ? { ...finding, isFailure: false } : finding,
  );
}

function checkCapacity(
  { usedBytes, limitBytes }: PrimaryFacts,
  addedBytes: number,
): FitnessFinding | undefined {
  if (usedBytes === undefined || limitBytes === undefined) return unreported('capacity', 'the free memory');
  if (usedBytes + addedBytes <= limitBytes * FULLNESS_MAX) return undefined;
  const detail =
    `a primary needs about ${Math.ceil((usedBytes + addedBytes) / MIB)} MiB, which exceeds ` +
    `${FULLNESS_MAX * 100}% of its ${Math.round(limitBytes / MIB)} MiB; raise maxmemory, add memory, ` +
    'or shorten the retention and run ringwatch retention apply';
  return { check: 'capacity', isFailure: true, detail };
}

function checkPersistence({ hasAof, hasFailedSave, replicas }: PrimaryFacts): FitnessFinding | undefined {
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

function checkEviction({ evictionPolicy }: PrimaryFacts): FitnessFinding | undefined {
  if (evictionPolicy === undefined) return unreported('eviction', 'the eviction policy');
  if (evictionPolicy === 'noeviction') return undefined;
  const detail = `a primary has maxmemory-policy ${evictionPolicy}, which drops history; use noeviction`;
  return { check: 'eviction', isFailure: true, detail };
}

function unreported(check: FitnessFinding['check'], subject: string): FitnessFinding {
  return {
    check,
    isFailure: false,
    detail: `INFO does not report ${subject}; check it with the server's provider`,
  };
}
