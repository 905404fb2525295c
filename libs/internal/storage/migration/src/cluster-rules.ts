/**
 * How every broker behaves while one member migrates. The member announces the migration in its profile,
 * which is part of the cluster's bootstrap, so the other brokers know of it before their first response.
 */
import { LIMITS_CEILING } from '@ringwatch/metrics';
import type { PartitionSettings } from '@ringwatch/partition';

interface Member {
  readonly id: string;
  readonly isMigrating?: boolean | undefined;
}

/** A gap over all of history. It has a start, which distinguishes it from history that a store has lost. */
export interface MigrationGap {
  readonly what: 'history';
  readonly from: 0;
  readonly why: string;
  readonly cause: 'behind';
}

/** The gap that every response must report, or undefined if no member is migrating. */
export function migrationGap(members: Iterable<Member>): MigrationGap | undefined {
  for (const { id, isMigrating } of members)
    if (isMigrating === true)
      return {
        what: 'history',
        from: 0,
        why: `broker ${id} is still migrating the history of an older release`,
        cause: 'behind',
      };
  return undefined;
}

/** Suspends the hourly quotas during a migration, which adds all hosts and schemas at once. */
export function migrationSettings(settings: PartitionSettings, members: Iterable<Member>): PartitionSettings {
  if (migrationGap(members) === undefined) return settings;
  const { newHostsPerHourMax, newSchemasPerHostHourMax } = LIMITS_CEILING;
  return { ...settings, newHostsPerHourMax, newSchemasPerHostHourMax };
}
