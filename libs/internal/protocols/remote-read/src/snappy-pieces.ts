/** Compresses a message into one snappy block piece by piece, so that the caller can pause in between. */
import { BinaryWriter } from '@bufbuild/protobuf/wire';
// @ts-expect-error The package has no type declarations.
import snappyjs from 'snappyjs';

const snappy = snappyjs as { compress(input: Uint8Array): Uint8Array };

/** Removes each piece from `pieces` as it is compressed. Each result owns its memory. */
export function* compressPieces(pieces: Uint8Array[]): Generator<Uint8Array> {
  const bytes = pieces.reduce((sum, { length }) => sum + length, 0);
  yield new Uint8Array(new BinaryWriter().uint32(bytes).finish());
  while (pieces.length > 0) {
    const block = snappy.compress(pieces.shift() as Uint8Array);
    // The offsets of copies are relative, so blocks can be concatenated without their leading lengths.
    const lengthBytes = block.findIndex((byte) => byte < 0x80) + 1;
    yield new Uint8Array(block.subarray(lengthBytes));
  }
}
