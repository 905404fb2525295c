/** Exports for ringwatch's own packages. They may change in any release. */
export { DatagramReceiver } from './datagram/receiver.ts';
export { DatagramSender, type DatagramPort } from './datagram/sender.ts';
export { DATAGRAM_BYTES_MAX, type SessionClose } from './datagram/wire.ts';
export type { ResumeObserver } from './hub/channel-group.ts';
export { HUB_FEATURES, LiveHub, TICK_MS, type LiveCounts, type Viewer } from './hub/live-hub.ts';
export { LiveView, type LiveViewOptions } from './hub/live-view.ts';
export { REPLAY_BYTES_MAX, REPLAY_WINDOW_MS, ReplayBuffer } from './hub/replay-buffer.ts';
export type { FeedEvent, ReportFeed } from './hub/report-feed.ts';
export { SAMPLE_PAGE_CHARS } from './limits.ts';
export { SampleSlots, type SampleRequest, type SampleSource } from './samples/viewer-samples.ts';
export { seriesChars, type FeedSeries } from './samples/wire-series.ts';
