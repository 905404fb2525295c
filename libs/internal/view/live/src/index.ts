export {
  encodeFrame,
  updateHead,
  type ClientFrame,
  type HostFilter,
  type HostLimit,
  type LiveFeature,
  type MetricFilter,
  type Position,
  type SamplesFrame,
  type ServerFrame,
  type SourceStatus,
  type SubscribeFrame,
  type WireHost,
  type WireReport,
  type WireSeries,
} from './frame.ts';
export { jsonText } from './json-text.ts';
export { CLIENT_FRAME_TYPES, parseClientFrame } from './parse-client-frame.ts';
export { parseServerFrame } from './parse-server-frame.ts';
export { SchemaBook, type DecodedReport } from './schema-book.ts';
export {
  nextPhase,
  nextViewing,
  type ConnectionEvent,
  type Phase,
  type Viewing,
  type ViewingEvent,
} from './connection.ts';
export { LiveSession, type FrameGuard, type SessionEffect, type SessionMoment } from './session.ts';
export { LiveChannel } from './channel.ts';
export { compileFilter } from './filter.ts';
export { LatestTable, type IncomingReport } from './latest-table.ts';
export type { Labels, LiveReport } from './live-report.ts';
export {
  CHANNEL_SCHEMAS_MAX,
  CLOSE_FROM_BYTES,
  CLOSE_GOING_AWAY,
  CLOSE_POLICY,
  CLOSE_TRY_AGAIN,
  CONFLATE_FROM_BYTES,
  DRAIN_TIMEOUT_MS,
  FRAME_SIZE_MAX,
  PATTERN_LENGTH_MAX,
  SAMPLE_PAGE_CHARS,
  SUBSCRIBES_BURST,
  SUBSCRIPTIONS_MAX,
} from './limits.ts';
export { DatagramReceiver } from './datagram/receiver.ts';
export { DatagramSender } from './datagram/sender.ts';
export { HUB_FEATURES, LiveHub, type LiveCounts, type Viewer } from './hub/live-hub.ts';
export { LiveView, type LiveViewOptions } from './hub/live-view.ts';
export { REPLAY_BYTES_MAX, REPLAY_WINDOW_MS, ReplayBuffer } from './hub/replay-buffer.ts';
export type { FeedEvent, ReportFeed, SubscribeToReports } from './hub/report-feed.ts';
export { SampleSlots, type SampleRequest, type SampleSource } from './samples/viewer-samples.ts';
export { seriesChars, type FeedSeries } from './samples/wire-series.ts';
