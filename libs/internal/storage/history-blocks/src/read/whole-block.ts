/** Reads a block for a copy, and verifies every byte without decoding any series. */
import { createHash } from 'node:crypto';
import { BLOCK_MAGIC, FOOTER_BYTES, type BlockInfo } from '../format/block-index.ts';
import { check, decoding, openPart, type ByteRange } from '../format/part.ts';

/** The size of the bytes that the digest covers. Blocks with one digest differ only after these bytes. */
export function bodyBytesOf({ bytes, contentsBytes }: Pick<BlockInfo, 'bytes' | 'contentsBytes'>): number {
  return bytes - contentsBytes - FOOTER_BYTES;
}

/**
 * Yields a block in pieces of `pieceBytes`.
 * @throws {Fault} `data_loss` before the last piece, so that no copy of a corrupt block is completed.
 */
export async function* readWholeBlock(
  block: Pick<BlockInfo, 'name' | 'bytes' | 'contentsBytes' | 'digest'>,
  pieceBytes: number,
  read: (range: ByteRange) => Promise<Uint8Array>,
): AsyncGenerator<Uint8Array> {
  const { name, bytes, contentsBytes, digest } = block;
  const bodyBytes = bodyBytesOf(block);
  const hash = createHash('sha256');
  const tail: Uint8Array[] = [];
  const verify = (): void => {
    const rest = Buffer.concat(tail);
    check(hash.digest('base64url') === digest, 'its digest does not match');
    openPart(rest.subarray(0, contentsBytes));
    const hasMagic = rest.toString('latin1', rest.length - BLOCK_MAGIC.length) === BLOCK_MAGIC;
    check(hasMagic && rest.readUInt32LE(contentsBytes) === contentsBytes, 'it has no footer');
  };
  decoding(name, () => check(contentsBytes > 0 && bodyBytes > 0, 'it is truncated'));
  for (let offset = 0; offset < bytes; offset += pieceBytes) {
    const piece = await read({ offset, size: Math.min(pieceBytes, bytes - offset) });
    const bodyEnd = Math.max(0, bodyBytes - offset);
    hash.update(piece.subarray(0, bodyEnd));
    if (bodyEnd < piece.length) tail.push(piece.subarray(bodyEnd));
    if (offset + pieceBytes >= bytes) decoding(name, verify);
    yield piece;
  }
}
