/** Limits on reports and requests. All are configurable; this file defines the defaults and the ceilings. */
export interface Limits {
  /** Host id, bytes of UTF-8. */
  readonly hostIdBytesMax: number;
  /** Metrics in one report. */
  readonly metricsPerReportMax: number;
  /** One series key, bytes of UTF-8. */
  readonly seriesKeyBytesMax: number;
  /** Labels of one report. */
  readonly labelsPerReportMax: number;
  /** A label's name and its value together, bytes of UTF-8. */
  readonly labelBytesMax: number;
  /** Reports in one request. */
  readonly reportsPerRequestMax: number;
  /** Request body as received, in bytes. */
  readonly requestBytesMax: number;
  /** A request body after decompression, bytes. */
  readonly inflatedBytesMax: number;
  /** Depth of nesting of a JSON body. */
  readonly jsonDepthMax: number;
  /**
   * Maximum age of a report relative to the broker's clock, in milliseconds. The host's retention also limits
   * the age.
   */
  readonly pastMaxMs: number;
  /** How far a report's timestamp may be ahead of the broker's clock, in milliseconds. */
  readonly futureMaxMs: number;
  /** New machines per hour. Other hosts have ten times this quota. */
  readonly newHostsPerHourMax: number;
  /** New schemas per host and hour. */
  readonly newSchemasPerHostHourMax: number;
  /** Active imported series of one host. A series is active while the retained log has one of its samples. */
  readonly seriesPerHostMax?: number;
  /** Active imported series of one partition. */
  readonly seriesPerPartitionMax?: number;
}

export const DEFAULT_LIMITS: Required<Limits> = {
  hostIdBytesMax: 255,
  metricsPerReportMax: 2_000,
  seriesKeyBytesMax: 512,
  labelsPerReportMax: 32,
  labelBytesMax: 256,
  reportsPerRequestMax: 1_000,
  requestBytesMax: 1024 * 1024,
  inflatedBytesMax: 8 * 1024 * 1024,
  jsonDepthMax: 8,
  pastMaxMs: 24 * 3_600_000,
  futureMaxMs: 5 * 60_000,
  newHostsPerHourMax: 10_000,
  newSchemasPerHostHourMax: 100,
  seriesPerHostMax: 500_000,
  seriesPerPartitionMax: 1_000_000,
};

/** The highest configurable value of each limit, bounded by the storage and wire formats. */
export const LIMITS_CEILING: Required<Limits> = {
  hostIdBytesMax: 1_024,
  metricsPerReportMax: 20_000,
  seriesKeyBytesMax: 4_096,
  labelsPerReportMax: 128,
  labelBytesMax: 1_024,
  reportsPerRequestMax: 10_000,
  requestBytesMax: 4 * 1024 * 1024,
  inflatedBytesMax: 64 * 1024 * 1024,
  jsonDepthMax: 64,
  pastMaxMs: 365 * 24 * 3_600_000,
  futureMaxMs: 24 * 3_600_000,
  newHostsPerHourMax: 1_000_000,
  newSchemasPerHostHourMax: 1_000_000,
  seriesPerHostMax: 2_000_000,
  seriesPerPartitionMax: 10_000_000,
};

/**
 * Total size of a report's labels, in UTF-8 bytes. Their JSON must fit a 16-bit length even if every
 * character is escaped.
 */
export const LABELS_BYTES_MAX = 10_000;

/** Total size of a report's series keys, in UTF-8 bytes. Keys and values must fit one 4 MiB message. */
export const SCHEMA_BYTES_MAX = 2 * 1024 * 1024;
