/** The observations that the checks judge. An absent part is unknown: it neither passes nor fails a check. */
import type { ClusterState } from './cluster-problems.ts';

/** A problem fails `ringwatch health`, a warning fails it with `--strict`, and a notice never does. */
export type Severity = 'problem' | 'warning' | 'notice';

/** The checks of a `/readyz` response, by name. */
export type ReadinessChecks = Readonly<
  Record<string, { readonly state: string; readonly detail?: string | undefined }>
>;

/** A server or a store that a broker depends on, as that broker sees it. */
export interface Backend {
  /** `copy` is the Redis copy of the configuration. */
  readonly use: 'history' | 'configuration' | 'copy' | 'config-sync';
  readonly kind: 'embedded' | 'redis' | 'consul' | 's3' | 'config-sync';
  /** The key of a further storage cluster, or of a bucket. */
  readonly name?: string | undefined;
  /** Has no credentials. */
  readonly address?: string | undefined;
  /** The `host:port` of each Redis primary that responds. */
  readonly primaries?: readonly string[] | undefined;
  /** Absent before the first contact, and for the broker's own store. */
  readonly isUp?: boolean | undefined;
}

export interface BrokerClock {
  readonly timeMs: number;
  readonly guardedMs: number;
  readonly hold: { readonly remainingMs: number } | null;
}

export interface ProcessEvidence {
  /** Names the process in a finding. */
  readonly name: string;
  readonly address?: string | undefined;
  readonly checks?: ReadinessChecks | undefined;
  /** Why a process that should respond does not. */
  readonly error?: string | undefined;
}

export interface BrokerEvidence extends ProcessEvidence {
  /** Fields of `GET /api/v1/status`. Undefined if the broker did not respond. */
  readonly status?:
    | {
        readonly backends?: readonly Backend[] | undefined;
        readonly lockedOut?:
          | { readonly hosts: number; readonly flags: string; readonly isMoved?: boolean | undefined }
          | undefined;
        readonly formerHosts?: { readonly hosts: number; readonly example: string } | undefined;
        readonly redisWarnings?: readonly string[] | undefined;
        readonly keySpaceWarning?: string | undefined;
        readonly hostRetentionWarning?: string | undefined;
      }
    | undefined;
  readonly clock?: BrokerClock | undefined;
}

export interface FiringAlert {
  readonly rule: string;
  readonly severity: Severity;
  /** `RULE: SUMMARY`. */
  readonly text: string;
}

export interface Evidence {
  readonly cluster?: ClusterState | undefined;
  /** From `compareViews`. */
  readonly brokenLinks?: readonly string[];
  readonly brokers?: readonly BrokerEvidence[];
  readonly gateways?: readonly ProcessEvidence[];
  readonly configSyncs?: readonly ProcessEvidence[];
  /** About the recovery key. Only a command on the machine of `ringwatch start` has them. */
  readonly keyWarnings?: readonly string[];
  /** The built-in alerts about ringwatch. */
  readonly alerts?: readonly FiringAlert[];
  /** The checks that fail according to the latest self-reports. */
  readonly reported?: readonly { readonly check: string; readonly process: string }[];
}
