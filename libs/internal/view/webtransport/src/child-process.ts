/** One run of the child: its pipes, its liveness check and the reason for its exit. */
import { spawn, type ChildProcessWithoutNullStreams } from 'node:child_process';
import { RUNTIME_ENV, runtimeArguments } from './deno-runtime.ts';
import { CHILD_EXIT, encodeMessage, MessageDecoder, type PipeMessage } from './pipe-protocol.ts';

/** The child reports its status every second. It is killed after this many checks without a message. */
const SILENT_CHECKS_MAX = 30;
/** The child is killed when this much data waits for it. */
const BACKLOG_BYTES_MAX = 128 * 1024 * 1024;
const STDERR_CHARS_MAX = 2_000;

export interface ChildOptions {
  readonly runtime: string;
  readonly script: string;
  readonly hostname: string;
  readonly port: number;
  readonly onMessage: (message: PipeMessage) => void;
}

export interface ChildExit {
  /** Safe to show to clients: it contains no paths. */
  readonly reason: string;
  /** The end of the child's error output, for the log. */
  readonly stderr: string;
}

export class ChildProcess {
  /** Resolves when the process has exited or has failed to start. Never rejects. */
  readonly exited: Promise<ChildExit>;
  readonly #process: ChildProcessWithoutNullStreams;
  #failure: string | undefined;
  #silentChecks = 0;

  /** @throws if the operating system rejects the binary outright. */
  constructor({ runtime, script, hostname, port, onMessage }: ChildOptions) {
    // In its own process group, the child outlives Ctrl-C long enough to deliver the closing frames.
    const child = spawn(runtime, runtimeArguments(script, hostname, port), {
      env: RUNTIME_ENV,
      detached: true,
    });
    this.#process = child;
    let stderr = '';
    child.on('error', ({ code }: NodeJS.ErrnoException) => {
      this.#failure ??= `the Deno runtime cannot be started (${code}); on Linux it needs glibc 2.27`;
    });
    this.exited = new Promise((resolve) => {
      child.once('close', (code, signal) => {
        resolve({ reason: this.#failure ?? describeExit(code, signal, port), stderr: stderr.trim() });
      });
    });
    child.stdin.on('error', () => undefined); // The exit reports the failure.
    child.stderr.on('data', (chunk: Buffer) => (stderr = (stderr + String(chunk)).slice(-STDERR_CHARS_MAX)));
    const decoder = new MessageDecoder();
    child.stdout.on('data', (chunk: Buffer) => {
      this.#silentChecks = 0;
      for (const message of this.#decode(decoder, chunk)) onMessage(message);
    });
  }

  get pid(): number | undefined {
    return this.#process.pid;
  }

  /** Messages of one event-loop tick share a system call. */
  send(type: number, session: number, payload?: Uint8Array | string): void {
    const { stdin } = this.#process;
    if (!stdin.writable || this.#failure !== undefined) return;
    if (stdin.writableLength > BACKLOG_BYTES_MAX)
      return this.kill(`the QUIC process fell more than ${BACKLOG_BYTES_MAX} bytes behind`);
    if (stdin.writableCorked === 0) {
      stdin.cork();
      process.nextTick(() => stdin.uncork());
    }
    stdin.write(encodeMessage(type, session, payload));
  }

  /** Call once per second. Counting calls instead of time tolerates a pause of the parent itself. */
  checkLiveness(): void {
    if (++this.#silentChecks > SILENT_CHECKS_MAX)
      this.kill(`the QUIC process did not respond for ${SILENT_CHECKS_MAX} s`);
  }

  kill(reason: string): void {
    this.#failure ??= reason;
    if (this.pid !== undefined) this.#process.kill('SIGKILL');
  }

  #decode(decoder: MessageDecoder, chunk: Buffer): PipeMessage[] {
    try {
      return this.#failure === undefined ? decoder.push(chunk) : [];
    } catch (error) {
      this.kill(`the QUIC process sent invalid data: ${(error as Error).message}`);
      return [];
    }
  }
}

function describeExit(code: number | null, signal: string | null, port: number): string {
  if (code === CHILD_EXIT.portTaken)
    return `UDP port ${port} is in use; free it or choose another --quic-port (RINGWATCH_QUIC_PORT)`;
  if (code === CHILD_EXIT.memoryLimit) return 'the QUIC process exceeded its memory limit and is restarting';
  return `the QUIC process exited (${signal ?? `code ${code}`}) and is restarting; see the gateway's log`;
}
