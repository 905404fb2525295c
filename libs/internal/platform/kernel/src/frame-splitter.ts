/** For ringwatch's own packages. This entry point carries no compatibility promise. */

export interface FrameFormat {
  readonly headerBytes: number;
  /** Returns the size of the body whose complete header is at `at`. It throws to reject the frame. */
  readonly bodyBytesAt: (bytes: Buffer, at: number) => number;
  /** Receives the frame from `at` to `end`, which shares memory with the received data. */
  readonly onFrame: (bytes: Buffer, at: number, end: number) => void;
}

/** Reassembles length-prefixed frames from the chunks that a socket delivers. */
export class FrameSplitter {
  readonly #format: FrameFormat;
  /** The chunks of an incomplete frame. */
  #pieces: Buffer[] = [];
  #pieceBytes = 0;
  /** The bytes that must be buffered before parsing can continue. */
  #wantedBytes = 0;

  constructor(format: FrameFormat) {
    this.#format = format;
  }

  /** Exceptions of the format propagate, and the splitter must not be used afterwards. */
  push(received: Buffer): void {
    const { headerBytes, bodyBytesAt, onFrame } = this.#format;
    let bytes = received;
    if (this.#pieceBytes > 0) {
      this.#pieces.push(received);
      this.#pieceBytes += received.length;
      if (this.#pieceBytes < this.#wantedBytes) return;
      bytes = Buffer.concat(this.#pieces, this.#pieceBytes);
      this.#pieces = [];
      this.#pieceBytes = 0;
    }
    let at = 0;
    while (at < bytes.length) {
      const left = bytes.length - at;
      const size = left < headerBytes ? headerBytes : headerBytes + bodyBytesAt(bytes, at);
      if (size > left) return this.#keep(bytes.subarray(at), size);
      onFrame(bytes, at, at + size);
      at += size;
    }
  }

  #keep(rest: Buffer, wantedBytes: number): void {
    this.#wantedBytes = wantedBytes;
    this.#pieces.push(rest);
    this.#pieceBytes = rest.length;
  }
}
