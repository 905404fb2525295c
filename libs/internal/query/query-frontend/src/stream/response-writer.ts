import type { ServerResponse } from 'node:http';
import { startWatchdog, type Clock } from '@ringwatch/kernel';

/** Small pieces are joined to writes of this size, and large pieces are split. */
const WRITE_BYTES = 64 * 1024;

export interface ResponseWriterOptions {
  readonly clock: Clock;
  /** The connection is closed if one write takes longer than this. */
  readonly stallMs: number;
  readonly onStall: () => void;
}

/** Writes a response body with backpressure. After the connection has closed, writes are discarded. */
export class ResponseWriter {
  #pieces: Buffer[] = [];
  #bytes = 0;

  constructor(
    private readonly response: ServerResponse,
    private readonly options: ResponseWriterOptions,
  ) {}

  get isClosed(): boolean {
    return this.response.destroyed || this.response.req.socket.destroyed;
  }

  /** Adds a piece. The caller must await the result before it adds another. */
  write(piece: string | Buffer): Promise<void> | undefined {
    const bytes = typeof piece === 'string' ? Buffer.from(piece) : piece;
    this.#pieces.push(bytes);
    this.#bytes += bytes.length;
    return this.#bytes < WRITE_BYTES ? undefined : this.flush();
  }

  /** Resolves when the operating system has accepted all pieces, or when the connection has closed. */
  async flush(): Promise<void> {
    const bytes = Buffer.concat(this.#pieces, this.#bytes);
    [this.#pieces, this.#bytes] = [[], 0];
    for (let at = 0; at < bytes.length && !this.isClosed;) {
      const end = bytes.length - at < 2 * WRITE_BYTES ? bytes.length : at + WRITE_BYTES;
      const part = bytes.subarray(at, end);
      await this.#send((done) => this.response.write(part, done));
      at = end;
    }
  }

  async end(): Promise<void> {
    await this.flush();
    if (!this.isClosed) await this.#send((done) => this.response.end(done));
  }

  #send(write: (done: () => void) => void): Promise<void> {
    const { clock, stallMs, onStall } = this.options;
    return new Promise((resolve) => {
      const done = (): void => {
        stopWatchdog();
        this.response.off('close', done);
        resolve();
      };
      const stopWatchdog = startWatchdog(clock, stallMs, () => {
        onStall();
        this.response.destroy();
      });
      this.response.on('close', done);
      write(done);
    });
  }
}
