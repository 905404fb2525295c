import type { AppliedRetention, RetentionRules } from '@ringwatch/partition';

/** The latest application of a partition, and the rules that this broker has in force. */
export interface RetentionPolicy {
  readonly applied: AppliedRetention;
  readonly inForce: RetentionRules;
}

/** The view that the work on blocks has of applied retentions. */
export interface RetentionPolicies {
  /** Undefined if the partition has no application, or its replica has not caught up with the log. */
  policyOf(partition: number): RetentionPolicy | undefined;
  /** True while some windows may have a retention that is too short. */
  readonly hasPendingWindows: boolean;
}

export const NO_POLICIES: RetentionPolicies = { policyOf: () => undefined, hasPendingWindows: false };
