/** A change to one document, and the division of changes into Consul transactions. */
import { OPERATIONS_MAX } from '@ringwatch/consul-client';
import type { Fault } from '@ringwatch/kernel';
import type { ConfigDocument, Stamp } from '../document.ts';
import { QUERY_FAMILIES } from '../families.ts';
import { compareVersions, type ConfigVersion } from '../version.ts';

const BATCH_DOCUMENTS_MAX = 30;
/** Consul's limit of 512 KiB, less the space for two heads. */
export const BATCH_BYTES_MAX = (512 - 16) * 1024;
const BATCH_OPERATIONS_MAX = OPERATIONS_MAX - QUERY_FAMILIES.length;
/** An upper bound for an operation's key and verb, and the fixed fields of an envelope or record. */
const OPERATION_OVERHEAD_BYTES = 600;

/** A document as read, with the index for a compare-and-set. */
export interface Read {
  /** Undefined if the key is missing or unreadable. A tombstone counts as a document. */
  readonly document: ConfigDocument | undefined;
  /** The reason why the stored value is unreadable. A write replaces such a value. */
  readonly unreadable?: Fault;
  readonly cas: number;
  /** The current epoch, if the stored value is unreadable. */
  readonly epoch?: number;
  /** The revision of the document's history record, if it was written with one. */
  readonly revision?: number | undefined;
  /**
   * Set if the key is missing but the document is still in force, as after the restore of a snapshot that
   * precedes it. A write may create such a document again, replace this version, or delete it.
   */
  readonly lost?: ConfigDocument;
}

export const ABSENT: Read = { document: undefined, cas: 0 };

/** True if the document is stored and not deleted. An unreadable document exists. */
export function exists({ document, unreadable }: Read): boolean {
  return document?.text !== undefined || unreadable !== undefined;
}

/** True if a deletion has something to delete. */
export function isDeletable(read: Read): boolean {
  return exists(read) || read.lost !== undefined;
}

/** True if `version` is that of a lost document. */
export function isLostVersion({ lost }: Read, version: ConfigVersion): boolean {
  return lost !== undefined && compareVersions(lost.version, version) === 0;
}

export interface Change {
  readonly family: string;
  readonly key: string;
  /** Validated canonical JSON, or undefined for a deletion. */
  readonly text: string | undefined;
  /** The version to replace. */
  readonly read: Read;
}

/** The version that a change replaces, if the history may lack it. Restoring a lost version replaces none. */
export function findUnrecorded({ text, read }: Change): ConfigDocument | undefined {
  if (read.lost !== undefined) return read.lost.text === text ? undefined : read.lost;
  return read.revision === undefined ? read.document : undefined;
}

/** True if the change and its history records do not fit in one transaction. */
export function isOversized(change: Change, stamp: Stamp): boolean {
  return costOf(change, stamp).bytes > BATCH_BYTES_MAX;
}

/** Splits `changes` into transactions, in order. An oversized change is a batch of its own. */
export function batchesOf(changes: readonly Change[], stamp: Stamp): readonly (readonly Change[])[] {
  const batches: Change[][] = [];
  let [batch, operations, bytes]: [Change[], number, number] = [[], Infinity, 0];
  for (const change of changes) {
    const cost = costOf(change, stamp);
    const fits =
      batch.length < BATCH_DOCUMENTS_MAX &&
      operations + cost.operations <= BATCH_OPERATIONS_MAX &&
      bytes + cost.bytes <= BATCH_BYTES_MAX;
    if (!fits) {
      [batch, operations, bytes] = [[], 0, 0];
      batches.push(batch);
    }
    batch.push(change);
    operations += cost.operations;
    bytes += cost.bytes;
  }
  return batches;
}

/** Counts the document, its record, and the record of a previous version that has none. */
function costOf(change: Change, stamp: Stamp): { operations: number; bytes: number } {
  const sizes = [encodedBytes(change.text, stamp), encodedBytes(change.text, stamp)];
  const previous = findUnrecorded(change);
  if (previous !== undefined) sizes.push(encodedBytes(previous.text, previous));
  return { operations: sizes.length, bytes: sizes.reduce((sum, size) => sum + size) };
}

function encodedBytes(text: string | undefined, { by, reason }: Stamp): number {
  return operationBytes(Buffer.byteLength(text ?? '') + Buffer.byteLength(JSON.stringify([by, reason])));
}

/** The size of a write in a transaction, where values are base64. */
export function operationBytes(valueBytes: number): number {
  return Math.ceil((valueBytes * 4) / 3) + OPERATION_OVERHEAD_BYTES;
}
