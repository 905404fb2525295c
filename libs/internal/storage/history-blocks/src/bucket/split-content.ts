import type { ObjectContent } from './bucket.ts';

export interface Piece {
  readonly bytes: Buffer;
  readonly isLast: boolean;
}

/** Yields at least one piece. Each piece but the last has exactly `pieceBytes`. */
export async function* splitContent(content: ObjectContent, pieceBytes: number): AsyncGenerator<Piece> {
  const pending: Uint8Array[] = [];
  let freeBytes = pieceBytes;
  for await (const chunk of content) {
    let rest = chunk;
    while (rest.length > freeBytes) {
      pending.push(rest.subarray(0, freeBytes));
      rest = rest.subarray(freeBytes);
      freeBytes = pieceBytes;
      yield { bytes: Buffer.concat(pending.splice(0)), isLast: false };
    }
    // A copy, because the producer may reuse its buffer.
    pending.push(Buffer.from(rest));
    freeBytes -= rest.length;
  }
  yield { bytes: Buffer.concat(pending), isLast: true };
}
