/**
 * Per-viewer limits on requests and buffered data. They are constants shared by client and server, so a
 * client can always stay within them.
 */

/** The protocol version. Frames of other versions are rejected. */
export const LIVE_VERSION = 1;

/** Maximum size of a client frame: UTF-16 code units here, and bytes at the socket (`maxPayload`). */
export const FRAME_SIZE_MAX = 64 * 1024;
/** Maximum concurrent subscriptions per socket. */
export const SUBSCRIPTIONS_MAX = 32;
/** Maximum patterns per filter: ids plus globs for hosts; names, globs and series for metrics. */
export const PATTERNS_MAX = 100;
/** Maximum length of a pattern, in UTF-16 code units. It equals the longest configurable series key. */
export const PATTERN_LENGTH_MAX = 4_096;
/** Maximum labels in a host filter. */
export const FILTER_LABELS_MAX = 32;
/** Maximum length of a subscription id, in UTF-16 code units. */
export const SUBSCRIPTION_ID_LENGTH_MAX = 64;
/** Maximum length of a position's log id, in UTF-16 code units. */
export const LOG_ID_LENGTH_MAX = 256;
/** Maximum indexes in a position. */
export const POSITION_INDEXES_MAX = 4_096;
/** Maximum `everyMs` of a subscription: one hour. */
export const EVERY_MS_MAX = 3_600_000;

/** Rate limit for client frames: the burst size. */
export const CLIENT_FRAMES_BURST = 40;
/** Rate limit for client frames: the sustained rate. */
export const CLIENT_FRAMES_PER_SECOND = 20;
/** Rate limit for `subscribe` frames, each of which scans all hosts: the burst size. */
export const SUBSCRIBES_BURST = 8;
/** Rate limit for `subscribe` frames: the sustained rate. */
export const SUBSCRIBES_PER_SECOND = 1;

/** From this much unsent data on, a viewer gets only the newest report of each host. */
export const CONFLATE_FROM_BYTES = 256 * 1024;
/** At this much unsent data a viewer is closed with {@link CLOSE_TRY_AGAIN}. */
export const CLOSE_FROM_BYTES = 1024 * 1024;
/** A viewer that stays above {@link CONFLATE_FROM_BYTES} for this long is closed as well. */
export const DRAIN_TIMEOUT_MS = 30_000;
/** Maximum values in a per-viewer frame. Larger snapshots are split into several frames. */
export const VALUES_PER_FRAME_MAX = 8_192;
/** Maximum reports, and maximum deleted hosts, in a per-viewer frame. */
export const REPORTS_PER_FRAME_MAX = 1_000;

/** Maximum subscriptions to samples per gateway. Each has its own stream from a broker. */
export const SAMPLE_SUBSCRIPTIONS_MAX = 64;
/** From this much unsent data on, samples wait. It is lower than the level that conflates reports. */
export const SAMPLES_WAIT_FROM_BYTES = 128 * 1024;
/** The estimated JSON size of a broker's message of samples. A frame has less than twice this size. */
export const SAMPLE_PAGE_CHARS = 32 * 1024;

/** Maximum schemas of a channel before it starts a new generation with a snapshot. */
export const CHANNEL_SCHEMAS_MAX = 4_096;
/** Maximum cached hosts of a channel before it starts a new generation. */
export const CHANNEL_HOSTS_MAX = 200_000;

/** WebSocket close code 1013 (IANA registry): try again later. */
export const CLOSE_TRY_AGAIN = 1013;
/** WebSocket close code 1008 (RFC 6455 §7.4.1): policy violation. */
export const CLOSE_POLICY = 1008;
/** WebSocket close code 1001 (RFC 6455 §7.4.1): going away. */
export const CLOSE_GOING_AWAY = 1001;
