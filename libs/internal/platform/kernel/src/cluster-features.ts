/**
 * The cluster version that enables each feature. Code tests a feature with {@link hasFeature}, and never
 * compares a version with a number. A released row never changes. The table is in this package because the
 * dashboard and the configuration store need it too.
 */
export const FEATURE_VERSIONS = {
  /** The control log records members and the partition map. */
  membership: 1,

  /** A member can be in maintenance. */
  maintenance: 2,
  /** An operator can pause the moves of partitions. */
  pausedMoves: 2,
  /** A placement names the members that are about to become voters. */
  risingVoters: 2,

  /** An operator can limit the rate of history copies. */
  copyRateLimit: 3,

  /** Partitions support several storage clusters. */
  storageRoutes: 4,

  /** Partitions support the packed storage tier. */
  packedHistory: 5,

  /** Leaders round values as routes specify. */
  rounding: 6,

  /** The control log holds the state of alerts. */
  committedAlerts: 7,
  /** Rules have extended fields, storage clusters have credentials, and issuers have lists of roles. */
  extendedDocuments: 7,
  /** ringwatch's processes store their own metrics as system hosts. */
  selfReports: 7,
  /** Brokers read their settings from the control log. */
  committedSettings: 7,
  /** A broker holds only the partitions that the map assigns to it. */
  partialPlacement: 7,
  /** Embedded history is copied and verified by partition. */
  historyMoves: 7,
  /** Brokers serve each other's reads. */
  routedReads: 7,
  /** A leader runs the admission checks for a broker without a replica. */
  leaderChecks: 7,
  /** One broker plans an unsafe recovery for all survivors. */
  coordinatedRecovery: 7,
  /** A broker forwards restored rollups to every copy of their partition. */
  forwardedRollups: 7,
  /** A member reports its load. The member's own version decides. */
  loadReports: 7,
  /** The log and the stores hold imported samples. */
  samples: 7,

  /** Rules belong to files. */
  ruleFiles: 8,
  /** The templates of rules may run queries, and alerts store the results. */
  templateQueries: 8,
  /** A member serves `RuleService`. The member's own version decides. */
  ruleService: 8,
  /** Stores hold rollups of imported series. Older brokers neither move nor delete them. */
  sampleRollups: 8,
  /** The control log has the process names of members. */
  memberNames: 8,
  /** Hosts that are not machines have a separate quota. */
  hostKinds: 8,
  /** The agent's series can have node exporter's names. */
  aliases: 8,
  /** Imported series may have keys above 4,096 bytes, and shortened host ids. */
  longSeries: 8,
  /** The control log holds silences. */
  silences: 8,
  /** Brokers deduplicate Prometheus HA pairs. */
  haPairs: 8,

  /** A silence names its client. */
  silenceShares: 9,
  /** HA pairs have leases, shares, replica activity and manual failovers. */
  haLeases: 9,
  /** The quotas of new hosts have a reserve. */
  hostReserve: 9,
  /** Brokers may move their history into blocks, which earlier releases cannot read or copy. */
  historyBlocks: 9,
  /** The configuration may name buckets for history blocks. */
  buckets: 9,
  /** Partition logs may have series deletions. */
  seriesDeletion: 9,
  /** The settings may have `dropSeries`. */
  dropRules: 9,
  /** The control log records the deliveries of notifications. */
  deliveries: 9,
  /** An operator can accept a loss. */
  acceptedLosses: 9,
  /** The control log records scheduled backups. */
  backupSchedules: 9,

  /** Reports and HA leases from the future do not outrank current data. */
  clockCorrection: 10,
  /** A restore may fill deleted values into an existing report. */
  reportRefill: 10,
  /** An operator can detach the storage clusters that hosts were moved away from. */
  detachedStorage: 10,
  /** An operator can apply a retention to stored history. */
  appliedRetention: 10,
  /** A host can be retired. */
  retiredHosts: 10,
  /** A cluster can switch from the embedded store to Redis. */
  storeSwitch: 10,
  /** A member serves `LoadService`. The member's own version decides. */
  loadRanking: 10,
  /** The settings may have `promoteResourceAttributes`. */
  promotedAttributes: 10,

  /** Raw blocks may have minute blocks, which earlier releases would not delete with them. */
  minuteBlocks: 11,
  /** The settings may have `rollupRetentionMs`. */
  rollupRetention: 11,
  /** Native histograms are stored as parts, which earlier releases would return as floats. */
  histograms: 11,
  /** OTLP deltas are stored, whose rates earlier releases would compute as those of counters. */
  deltas: 11,
  /** The settings may have `otlpCountFromStartTime` and `otlpKeepReplacedAttributes`. */
  otlpOptions: 11,
} as const;

export type ClusterFeature = keyof typeof FEATURE_VERSIONS;

/** @param version the cluster version, or the newest version that a member supports. */
export function hasFeature(version: number, feature: ClusterFeature): boolean {
  return version >= FEATURE_VERSIONS[feature];
}
