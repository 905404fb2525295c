/**
 * The state machine for the connection status that a viewer's page shows. The transition table covers every
 * phase and event, and a missing cell is a compile error. The caller owns timers and sockets.
 */

/**
 * - `connecting`: no data has been received yet.
 * - `live`: reports are arriving.
 * - `stale`: the socket is open, but no report arrived for three intervals, or the gateway lost its brokers.
 * - `reconnecting`: the socket was lost, and the next attempt is scheduled.
 * - `empty`: the socket is open, but no host has reported yet.
 * - `error`: the gateway rejected the page permanently. Only a manual retry reconnects.
 */
export type Phase = 'connecting' | 'live' | 'stale' | 'reconnecting' | 'empty' | 'error';

/**
 * - `opening`: a connection attempt starts.
 * - `welcomed`: the gateway sent `welcome`.
 * - `data`: a report arrived, or a snapshot with recent reports.
 * - `nothing`: a complete snapshot contained no hosts.
 * - `silence`: no report arrived for three intervals, or the gateway reports that its brokers are
 *   unavailable.
 * - `lost`: the socket closed or failed to open.
 * - `refused`: the gateway uses another protocol version or rejects this page.
 */
export type ConnectionEvent = 'opening' | 'welcomed' | 'data' | 'nothing' | 'silence' | 'lost' | 'refused';

const TRANSITIONS: Readonly<Record<Phase, Readonly<Record<ConnectionEvent, Phase>>>> = {
  connecting: {
    opening: 'connecting',
    welcomed: 'connecting',
    data: 'live',
    nothing: 'empty',
    silence: 'stale',
    lost: 'reconnecting',
    refused: 'error',
  },
  live: {
    opening: 'reconnecting',
    welcomed: 'live',
    data: 'live',
    nothing: 'empty',
    silence: 'stale',
    lost: 'reconnecting',
    refused: 'error',
  },
  stale: {
    opening: 'reconnecting',
    welcomed: 'stale',
    data: 'live',
    nothing: 'empty',
    silence: 'stale',
    lost: 'reconnecting',
    refused: 'error',
  },
  reconnecting: {
    opening: 'reconnecting',
    welcomed: 'reconnecting', // The displayed data stays outdated until new data arrives.
    data: 'live',
    nothing: 'empty',
    silence: 'stale',
    lost: 'reconnecting',
    refused: 'error',
  },
  empty: {
    opening: 'reconnecting',
    welcomed: 'empty',
    data: 'live',
    nothing: 'empty',
    silence: 'empty', // Data cannot be stale if no host has ever reported.
    lost: 'reconnecting',
    refused: 'error',
  },
  error: {
    opening: 'connecting', // Only a manual retry reconnects.
    welcomed: 'error',
    data: 'error',
    nothing: 'error',
    silence: 'error',
    lost: 'error',
    refused: 'error',
  },
};

/** The phase after `event`. */
export function nextPhase(phase: Phase, event: ConnectionEvent): Phase {
  return TRANSITIONS[phase][event];
}

/** Whether the page follows the newest data. `behind` counts the updates since it was paused. */
export type Viewing = { readonly mode: 'following' } | { readonly mode: 'paused'; readonly behind: number };

export type ViewingEvent = 'pause' | 'follow' | 'update';

type Step = (viewing: Viewing) => Viewing;

const VIEWING: Readonly<Record<Viewing['mode'], Readonly<Record<ViewingEvent, Step>>>> = {
  following: {
    pause: () => ({ mode: 'paused', behind: 0 }),
    follow: (viewing) => viewing,
    update: (viewing) => viewing,
  },
  paused: {
    pause: (viewing) => viewing,
    follow: () => ({ mode: 'following' }),
    update: (viewing) => ({ mode: 'paused', behind: 'behind' in viewing ? viewing.behind + 1 : 1 }),
  },
};

/** Returns the viewing mode after `event`. A lost connection does not end a pause. */
export function nextViewing(viewing: Viewing, event: ViewingEvent): Viewing {
  return VIEWING[viewing.mode][event](viewing);
}

/** A live page is stale after this many intervals without a report. */
export const STALE_AFTER_INTERVALS = 3;
/** Initial reconnect backoff, before jitter. */
export const RECONNECT_BASE_MS = 500;
/** Maximum reconnect backoff. */
export const RECONNECT_MAX_MS = 15_000;
