/** A real WebTransport client for tests. Node has none, so each session runs in a Deno process. */
import { spawn, type ChildProcessByStdio } from 'node:child_process';
import type { Readable, Writable } from 'node:stream';
import { fileURLToPath } from 'node:url';
import { assert } from '@ringwatch/kernel';
import { findRuntime, RUNTIME_ENV, RUNTIME_PACKAGE } from '../deno-runtime.ts';
import { MESSAGE, MessageDecoder } from '../pipe-protocol.ts';

const SCRIPT = fileURLToPath(new URL('./main.ts', import.meta.url));

export interface ProbeOptions {
  /** Includes the ticket, if any. */
  readonly url: string;
  readonly certificateHashes: readonly { readonly value: string }[];
  readonly onStream: (bytes: Uint8Array) => void;
  readonly onDatagram: (bytes: Uint8Array) => void;
}

export class ProbeSession {
  /** Resolves when the connection has closed or has failed to open. */
  readonly closed: Promise<void>;
  readonly #process: ChildProcessByStdio<Writable, Readable, null>;

  constructor({ url, certificateHashes, onStream, onDatagram }: ProbeOptions) {
    const runtime = findRuntime();
    assert(runtime !== undefined, `${RUNTIME_PACKAGE} is installed`);
    const flags = ['--quiet', '--unstable-net', '--no-config', '--allow-net'];
    const args = ['run', ...flags, SCRIPT, url, ...certificateHashes.map(({ value }) => value)];
    this.#process = spawn(runtime, args, { env: RUNTIME_ENV, stdio: ['pipe', 'pipe', 'inherit'] });
    this.closed = new Promise((resolve, reject) => {
      this.#process.on('error', reject).on('close', () => resolve());
    });
    this.#process.stdin.on('error', () => undefined);
    const decoder = new MessageDecoder();
    this.#process.stdout.on('data', (chunk: Buffer) => {
      for (const { type, payload } of decoder.push(chunk))
        (type === MESSAGE.stream ? onStream : onDatagram)(payload);
    });
  }

  /** Writes to the session's stream. */
  write(bytes: Uint8Array): void {
    this.#process.stdin.write(bytes);
  }

  /** Ends the client without notifying the server. */
  kill(): Promise<void> {
    this.#process.kill('SIGKILL');
    return this.closed;
  }
}
