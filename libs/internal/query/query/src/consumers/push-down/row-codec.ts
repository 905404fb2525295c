/**
 * Encodes the rows of a fragment in the query thread, so that main threads only copy bytes. A piece is a
 * wire message with the values of some rows, and a deflated wire message with their labels and details.
 * Values are not deflated, because that is slow and saves little.
 */
import { constants, deflateRawSync, inflateRawSync } from 'node:zlib';
import type { Labels } from '@ringwatch/promql';
import type { FragmentRow } from '@ringwatch/promql/internal';
import { decodeWire, encodeWire } from '../../port/wire-format.ts';

/** A piece takes about a millisecond to encode. */
const PIECE_BYTES = 128 * 1024;
/** The estimated size of a label set. */
const LABELS_BYTES = 256;
const INFLATED_BYTES_MAX = 128 * 1024 * 1024;

interface Piece {
  readonly values: Float64Array;
  readonly description: Uint8Array;
}

interface Description {
  /** JSON, because the wire format would inspect every label. */
  readonly labels: string;
  readonly details: Uint8Array;
}

export class RowWriter {
  readonly #pieces: Uint8Array[] = [];
  #rows: FragmentRow[] = [];
  #bytes = 0;

  /** All rows must have columns of the same lengths. */
  write(row: FragmentRow): void {
    this.#rows.push(row);
    this.#bytes += LABELS_BYTES + row.values.byteLength + row.details.length;
    if (this.#bytes >= PIECE_BYTES) this.#flush();
  }

  finish(): Uint8Array[] {
    this.#flush();
    return this.#pieces;
  }

  #flush(): void {
    const rows = this.#rows;
    const steps = rows[0]?.values.length;
    if (steps === undefined) return;
    const values = new Float64Array(rows.length * steps);
    for (const [i, row] of rows.entries()) values.set(row.values, i * steps);
    const labels = JSON.stringify(rows.map((row) => row.labels));
    // Not a Buffer, whose `toJSON` would copy every byte into an array.
    const details = new Uint8Array(Buffer.concat(rows.map((row) => row.details)));
    const description = deflateWire({ labels, details } satisfies Description);
    this.#pieces.push(encodeWire({ values, description } satisfies Piece));
    this.#rows = [];
    this.#bytes = 0;
  }
}

/** Yields the rows of one piece at a time. Each row owns its columns. */
export function* readRows(pieces: readonly Uint8Array[]): Generator<FragmentRow[]> {
  for (const { buffer, byteOffset, length } of pieces) {
    const { values, description } = decodeWire(Buffer.from(buffer, byteOffset, length)) as Piece;
    const { labels, details } = inflateWire(description) as Description;
    const labelSets = JSON.parse(labels) as Labels[];
    const steps = values.length / labelSets.length;
    const detailBytes = details.length / labelSets.length;
    yield labelSets.map((labelSet, i) => ({
      labels: Object.assign(Object.create(null) as Labels, labelSet),
      values: values.slice(i * steps, (i + 1) * steps),
      details: details.slice(i * detailBytes, (i + 1) * detailBytes),
    }));
  }
}

export function deflateWire(message: object): Uint8Array {
  return new Uint8Array(deflateRawSync(encodeWire(message), { level: constants.Z_BEST_SPEED }));
}

export function inflateWire(bytes: Uint8Array): unknown {
  return decodeWire(inflateRawSync(bytes, { maxOutputLength: INFLATED_BYTES_MAX }));
}
