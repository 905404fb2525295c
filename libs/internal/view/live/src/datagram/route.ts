/** Chooses the stream or datagrams for a server frame, and splits updates to fit datagrams. */
import { encodeFrame, type ServerFrame, type WireReport } from '../frame.ts';
import { jsonText } from '../json-text.ts';
import { DATAGRAM_PAYLOAD_BYTES_MAX, decodeText, encodeText } from './wire.ts';

/** Larger updates use the stream: a burst of more datagrams overflows the queues of the transport. */
export const DATAGRAM_UPDATE_BYTES_MAX = 128 * 1024;

type Update = Extract<ServerFrame, { type: 'update' }>;

export type Route =
  /** Each part is a complete `update` frame. A part that exceeds one datagram is sent in fragments. */
  | { readonly via: 'datagrams'; readonly parts: readonly Uint8Array[] }
  | {
      readonly via: 'stream';
      readonly bytes: Uint8Array;
      /** The frame invalidates earlier reports or schema ids, so no earlier datagram may arrive after it. */
      readonly barrier: boolean;
      /** Later datagrams must wait for the frame. */
      readonly awaited: boolean;
    };

/** Viewers of one channel share a frame's buffer, so each shared frame is parsed and split once. */
const sharedRoutes = new WeakMap<Uint8Array, Route>();

/** `data` is a frame that the hub encoded. It must not change afterwards. */
export function routeFrame(data: string | Uint8Array): Route {
  if (typeof data === 'string') return route(data, encodeText(data));
  const shared = sharedRoutes.get(data) ?? route(decodeText(data), data);
  sharedRoutes.set(data, shared);
  return shared;
}

function route(text: string, bytes: Uint8Array): Route {
  const frame = JSON.parse(text) as ServerFrame;
  // Samples keep their order on the stream, and are independent of all reports.
  if (frame.type === 'samples') return { via: 'stream', bytes, barrier: false, awaited: false };
  if (frame.type !== 'update') {
    const barrier = 'id' in frame && frame.type !== 'error';
    return { via: 'stream', bytes, barrier, awaited: frame.type !== 'pong' };
  }
  const { forgotten = [], schemas = [], hosts = [] } = frame;
  if (forgotten.length + schemas.length + hosts.length > 0 || bytes.length > DATAGRAM_UPDATE_BYTES_MAX)
    return { via: 'stream', bytes, barrier: forgotten.length > 0, awaited: true };
  return { via: 'datagrams', parts: bytes.length <= DATAGRAM_PAYLOAD_BYTES_MAX ? [bytes] : split(frame) };
}

/** Splits an update between reports. Only the last part has the other fields, such as `position`. */
function split(update: Update): Uint8Array[] {
  const { type, id, serverTimeMs } = update;
  const encodePart = (reports: readonly WireReport[], last: boolean): Uint8Array =>
    encodeText(encodeFrame({ ...(last ? update : { type, id, serverTimeMs }), reports }));
  const capacity = DATAGRAM_PAYLOAD_BYTES_MAX - encodePart([], false).length;
  const parts: Uint8Array[] = [];
  let reports: WireReport[] = [];
  let used = 0;
  for (const report of update.reports) {
    const size = encodeText(jsonText(report)).length + 1;
    if (reports.length > 0 && used + size > capacity) {
      parts.push(encodePart(reports, false));
      reports = [];
      used = 0;
    }
    reports.push(report);
    used += size;
  }
  const last = encodePart(reports, true);
  // The other fields get their own part if they would force reports that fit one datagram into fragments.
  if (last.length <= DATAGRAM_PAYLOAD_BYTES_MAX || used > capacity || used === 0) return [...parts, last];
  return [...parts, encodePart(reports, false), encodePart([], true)];
}
