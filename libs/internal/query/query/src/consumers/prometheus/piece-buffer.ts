/** Collects text and bytes in pieces that fit a gRPC message. A piece may end inside a character. */

const PIECE_BYTES = 256 * 1024;
/** The longest UTF-8 encoding of one character. */
const CHARACTER_BYTES_MAX = 4;

const encoder = new TextEncoder();
/** The scratch space of the last finished buffer. Queries pause, so they cannot share it while they write. */
let spare: Uint8Array | undefined;

export class PieceBuffer {
  readonly #pieces: Uint8Array[] = [];
  #scratch: Uint8Array | undefined;
  #used = 0;
  #bytes = 0;
  /** Follows the bytes in the scratch space. Encoding many short texts at once is faster. */
  #text = '';

  /** @param onPiece is called with the size of all pieces so far. */
  constructor(private readonly onPiece: (bytes: number) => void) {}

  writeText(text: string): void {
    this.#text += text;
    if (this.#text.length >= PIECE_BYTES) this.#encodeText();
  }

  writeBytes(bytes: Uint8Array): void {
    this.#encodeText();
    for (let at = 0; at < bytes.length;) {
      const scratch = this.#scratchWithRoom();
      const part = bytes.subarray(at, at + PIECE_BYTES - this.#used);
      scratch.set(part, this.#used);
      this.#used += part.length;
      at += part.length;
    }
  }

  /** Each piece owns its memory, so it can be transferred. */
  finish(): Uint8Array[] {
    this.#encodeText();
    if (this.#used > 0) this.#endPiece();
    spare = this.#scratch ?? spare;
    this.#scratch = undefined;
    return this.#pieces;
  }

  #encodeText(): void {
    while (this.#text !== '') {
      const scratch = this.#scratchWithRoom();
      const { read, written } = encoder.encodeInto(this.#text, scratch.subarray(this.#used));
      this.#used += written;
      this.#text = this.#text.slice(read);
    }
  }

  #scratchWithRoom(): Uint8Array {
    if (this.#used + CHARACTER_BYTES_MAX > PIECE_BYTES) this.#endPiece();
    if (this.#scratch !== undefined) return this.#scratch;
    this.#scratch = spare ?? new Uint8Array(PIECE_BYTES);
    spare = undefined;
    return this.#scratch;
  }

  #endPiece(): void {
    this.#pieces.push((this.#scratch as Uint8Array).slice(0, this.#used));
    this.#bytes += this.#used;
    this.#used = 0;
    this.onPiece(this.#bytes);
  }
}
