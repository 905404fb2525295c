/**
 * Parses a server frame in the browser. It checks only the version, the type and the required lists, and
 * trusts the gateway to follow {@link ServerFrame} otherwise.
 */
import { Fault } from '@ringwatch/kernel';
import type { ServerFrame } from './frame.ts';
import { LIVE_VERSION } from './limits.ts';

type Kind = ServerFrame['type'];

/** The fields of each kind that must be lists. */
const LISTS: Readonly<Record<Kind, readonly string[]>> = {
  welcome: [],
  snapshot: ['schemas', 'hosts', 'reports'],
  update: ['reports'],
  samples: ['series'],
  resumed: [],
  reset: [],
  settings: [],
  status: [],
  pong: [],
  error: [],
  closing: [],
};

/**
 * @throws {Fault} `data_loss` with reason `frame_malformed`, `frame_version` or `frame_unknown_type`. Clients
 * should ignore unknown types, which newer servers may send.
 */
export function parseServerFrame(text: string): ServerFrame {
  let frame: Record<string, unknown>;
  try {
    frame = JSON.parse(text) as Record<string, unknown>;
  } catch {
    throw invalidFrame('frame_malformed', 'the frame is not valid JSON');
  }
  if (typeof frame !== 'object' || frame === null)
    throw invalidFrame('frame_malformed', 'the frame is not a JSON object');
  if (frame['v'] !== LIVE_VERSION)
    throw invalidFrame(
      'frame_version',
      `unsupported frame version ${describe(frame['v'])} (expected ${LIVE_VERSION})`,
    );
  const kind = frame['type'];
  if (typeof kind !== 'string' || !Object.hasOwn(LISTS, kind)) {
    throw invalidFrame('frame_unknown_type', `unknown frame type ${describe(kind)}`);
  }
  for (const field of LISTS[kind as Kind]) {
    if (!Array.isArray(frame[field])) throw invalidFrame('frame_malformed', `${kind}.${field} is not a list`);
  }
  return frame as unknown as ServerFrame;
}

/** `String` throws for a parsed object that has a `toString` field. */
function describe(value: unknown): string {
  return typeof value === 'object' && value !== null ? '(an object)' : String(value);
}

function invalidFrame(reason: string, detail: string): Fault {
  return new Fault('data_loss', detail, { reason });
}
