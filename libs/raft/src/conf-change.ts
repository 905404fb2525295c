/**
 * Encoding of membership changes in log entries. `ConfChange` changes one node (Raft thesis §4.1), and
 * `ConfChangeV2` can change several through a joint configuration (§4.3).
 *
 *     v1   u8 type | u53 node | context
 *     v2   u8 transition | u8 changes | per change: u8 type, u53 node | context
 *
 * A u53 is 8 bytes, little-endian. An empty v2 payload means "leave the joint configuration".
 */
import { Fault } from '@ringwatch/kernel';
import { NO_DATA, type Entry, type NodeId } from './message.ts';

export type ConfChangeType =
  | 'ConfChangeAddNode'
  | 'ConfChangeRemoveNode'
  | 'ConfChangeUpdateNode'
  | 'ConfChangeAddLearnerNode';

export interface ConfChangeSingle {
  readonly type: ConfChangeType;
  readonly nodeId: NodeId;
}

/** A membership change of a single node. */
export interface ConfChange extends ConfChangeSingle {
  readonly kind: 'v1';
  /** Opaque application data, returned when the change is applied. */
  readonly context: Uint8Array;
}

/**
 * How a change uses joint consensus:
 * - `auto`: enters a joint configuration only for more than one change, and leaves it automatically.
 * - `implicit`: always enters a joint configuration, and leaves it automatically.
 * - `explicit`: always enters a joint configuration, and stays in it until an empty change is applied.
 */
export type Transition = 'auto' | 'implicit' | 'explicit';

/** Changes that take effect together. */
export interface ConfChangeV2 {
  readonly kind: 'v2';
  readonly transition: Transition;
  readonly changes: readonly ConfChangeSingle[];
  readonly context: Uint8Array;
}

/** The change that leaves a joint configuration. */
export const LEAVE_JOINT: ConfChangeV2 = { kind: 'v2', transition: 'auto', changes: [], context: NO_DATA };

const TYPES: readonly ConfChangeType[] = [
  'ConfChangeAddNode',
  'ConfChangeRemoveNode',
  'ConfChangeUpdateNode',
  'ConfChangeAddLearnerNode',
];
const TRANSITIONS: readonly Transition[] = ['auto', 'implicit', 'explicit'];
const CHANGE_BYTES = 9;
const CHANGES_MAX = 255;

/** Converts a change of either kind to v2. */
export function asV2(change: ConfChange | ConfChangeV2): ConfChangeV2 {
  if (change.kind === 'v2') return change;
  const { type, nodeId, context } = change;
  return { kind: 'v2', transition: 'auto', changes: [{ type, nodeId }], context };
}

/** Returns true if the change leaves a joint configuration. Its context is ignored. */
export function leavesJoint(change: ConfChangeV2): boolean {
  return change.transition === 'auto' && change.changes.length === 0;
}

/** Returns undefined unless the change enters a joint configuration. `autoLeave` is false if explicit. */
export function entersJoint(change: ConfChangeV2): { readonly autoLeave: boolean } | undefined {
  if (change.transition === 'auto' && change.changes.length <= 1) return undefined;
  return { autoLeave: change.transition !== 'explicit' };
}

/**
 * Encodes the change as an entry's type and data.
 * @throws {Fault} `invalid_argument` for more than 255 changes, an invalid node id or a malformed change.
 */
export function encodeConfChange(change: ConfChange | ConfChangeV2): Pick<Entry, 'type' | 'data'> {
  if (change.kind === 'v1') {
    const data = new Uint8Array(CHANGE_BYTES + change.context.length);
    putChange(data, 0, change);
    data.set(change.context, CHANGE_BYTES);
    return { type: 'EntryConfChange', data };
  }
  const isKnown = (change as { readonly kind?: unknown }).kind === 'v2';
  if (!isKnown || !TRANSITIONS.includes(change.transition) || !Array.isArray(change.changes)) {
    const message = 'invalid membership change: expected kind "v1", or "v2" with a transition and changes';
    throw new Fault('invalid_argument', message);
  }
  const { changes, context, transition } = change;
  if (leavesJoint(change) && context.length === 0) return { type: 'EntryConfChangeV2', data: NO_DATA };
  if (changes.length > CHANGES_MAX) {
    throw new Fault(
      'invalid_argument',
      `membership change lists ${changes.length} changes (limit ${CHANGES_MAX}); split it`,
    );
  }
  const data = new Uint8Array(2 + changes.length * CHANGE_BYTES + context.length);
  data[0] = TRANSITIONS.indexOf(transition);
  data[1] = changes.length;
  for (const [i, single] of changes.entries()) putChange(data, 2 + i * CHANGE_BYTES, single);
  data.set(context, 2 + changes.length * CHANGE_BYTES);
  return { type: 'EntryConfChangeV2', data };
}

/**
 * Decodes the change in an entry. Returns undefined for a normal entry.
 * @throws {Fault} `data_loss` if the data is not a valid change.
 */
export function decodeConfChange(entry: Pick<Entry, 'type' | 'data'>): ConfChange | ConfChangeV2 | undefined {
  const { data } = entry;
  switch (entry.type) {
    case 'EntryNormal':
      return undefined;
    case 'EntryConfChange':
      return { kind: 'v1', ...changeAt(data, 0), context: data.subarray(CHANGE_BYTES) };
    case 'EntryConfChangeV2': {
      if (data.length === 0) return LEAVE_JOINT;
      const transition = TRANSITIONS[data[0] as number];
      const count = data[1];
      if (transition === undefined || count === undefined) throw malformed();
      const changes = Array.from({ length: count }, (_, i) => changeAt(data, 2 + i * CHANGE_BYTES));
      return { kind: 'v2', transition, changes, context: data.subarray(2 + count * CHANGE_BYTES) };
    }
  }
}

/** @param single is undefined if an untyped caller passes a sparse list. */
function putChange(data: Uint8Array, at: number, single: ConfChangeSingle | undefined): void {
  const { type, nodeId } = single ?? { type: undefined, nodeId: 0 };
  if (!Number.isSafeInteger(nodeId) || nodeId < 0) {
    throw new Fault(
      'invalid_argument',
      `invalid node id ${nodeId} in a membership change: expected a non-negative safe integer`,
    );
  }
  if (type === undefined || !TYPES.includes(type)) {
    throw new Fault(
      'invalid_argument',
      `unknown membership change type ${type}: expected ${TYPES.join(', ')}`,
    );
  }
  const view = new DataView(data.buffer, data.byteOffset);
  view.setUint8(at, TYPES.indexOf(type));
  view.setBigUint64(at + 1, BigInt(nodeId), true);
}

function changeAt(data: Uint8Array, at: number): ConfChangeSingle {
  const type = TYPES[data[at] ?? TYPES.length];
  if (type === undefined || data.length < at + CHANGE_BYTES) throw malformed();
  const view = new DataView(data.buffer, data.byteOffset);
  const nodeId = Number(view.getBigUint64(at + 1, true));
  if (!Number.isSafeInteger(nodeId)) throw malformed();
  return { type, nodeId };
}

function malformed(): Fault {
  return new Fault('data_loss', 'cannot decode a membership change: the log entry is corrupt');
}
