/** The inputs from which a broker's storage is assembled. */
import type { ChannelCredentials } from '@grpc/grpc-js';
import type { Clock, Fault, Logger } from '@ringwatch/kernel';
import type { CodecName } from '@ringwatch/metrics-store';
import type { LegacyFolder } from '@ringwatch/migration';
import type { ReplicaOptions } from '@ringwatch/replica';
import type { TargetMonitoring } from '@ringwatch/sealing';
import type { ClockGuard } from '../clock/clock-guard.ts';
import type { LogLimit } from '../hosting/log-limit.ts';
import type { MemoryPlan } from '../hosting/memory-plan.ts';
import type { OpenRaftOptions } from '../hosting/open-raft.ts';
import type { Membership } from '../membership/membership.ts';
import type { BucketEnvironment } from '../settings/resolve-bucket.ts';
import type { SettingsHolder } from '../settings/settings-holder.ts';

/** The broker's flags of the same names. docs/reference/flags.md describes them. */
export interface StorageConfig extends Pick<
  BucketEnvironment,
  'redisUrl' | 'credentialsDir' | 's3CredentialSource'
> {
  readonly dataDir: string;
  readonly takeOverRedis?: string | undefined;
  readonly redisCodec: CodecName;
  readonly historyWindowSeconds: number;
  readonly storeBytesMax?: number | undefined;
  readonly logBytesMax: number;
  readonly retainedMs: number;
  readonly trimDelayMs: number;
  readonly hostRetentionMs?: number | undefined;
  readonly offlineAfterMs: number;
  readonly holdDownMs: number;
  readonly drainMs: number;
}

export interface StorageOptions {
  readonly config: StorageConfig;
  /** The broker's name in the cluster. */
  readonly name: string;
  readonly membership: Membership;
  readonly settings: SettingsHolder;
  readonly memory: MemoryPlan;
  /** `config.logBytesMax` is its ceiling. */
  readonly logLimit: LogLimit;
  /** Present if the data directory has the single-broker format, which must be imported. */
  readonly legacyFolder: LegacyFolder | undefined;
  /** The listener and the thread of Raft. */
  readonly raftOptions: Pick<
    OpenRaftOptions,
    'host' | 'port' | 'certificatesFolder' | 'refusesOtherUsers' | 'onRefused' | 'workerUrl'
  >;
  /** The modules of the threads that pack windows and build blocks. */
  readonly workerUrls: { readonly pack: URL; readonly block: URL };
  /** The credentials for calls to other brokers. */
  readonly credentials: ChannelCredentials;
  readonly s3Variables: BucketEnvironment['s3Variables'];
  readonly storageMetrics: TargetMonitoring['metrics'];
  readonly clock: Clock;
  readonly clockGuard: ClockGuard;
  readonly logger: Logger;
  readonly onSampleConflict?: ReplicaOptions['onSampleConflict'];
  /** Called when the log or the embedded store can no longer be written. The process should exit. */
  readonly onBroken: (fault: Fault) => void;
  /** Called when the log shows that the broker must not run. The process should exit. */
  readonly onRefused: (fault: Fault) => void;
}
