/**
 * Structured logs: one JSON object per line on stdout.
 *
 * 1. Writing never blocks the event loop. A stalled reader costs at most {@link LOG_BUFFER_BYTES_MAX}.
 *    Further lines are dropped, and their count is logged when the reader resumes.
 * 2. Stack traces in a bundle are mapped to source positions.
 * 3. Fields with the name of a secret are redacted, up to two levels deep.
 */
import { writeSync } from 'node:fs';
import { pino, stdSerializers, stdTimeFunctions, type Logger as PinoLogger } from 'pino';
import type { Logger } from '@ringwatch/kernel';
import { systemClock } from '@ringwatch/kernel/system';
import { SourceStacks } from './source-stack.ts';

/** Maximum bytes of log lines buffered for stdout. */
export const LOG_BUFFER_BYTES_MAX = 4 * 1024 * 1024;

/** The timeout of the final flush if the reader has stalled. */
export const FLUSH_MAX_MS = 1_000;

const SECRET_NAMES = ['password', 'secret', 'token', 'authorization', 'cookie', 'apiKey'];
const SECRET_PATHS = SECRET_NAMES.flatMap((name) => [name, `*.${name}`, `*.*.${name}`]);

/** A kernel `Logger` with child loggers and flushing. */
export interface ProcessLogger extends Logger {
  child(bindings: Record<string, unknown>): ProcessLogger;
  /** Resolves when all lines are written, or after {@link FLUSH_MAX_MS}. */
  flush(): Promise<void>;
  /**
   * Writes the buffer synchronously, for a crash, and makes all later lines synchronous. A line that is
   * already in flight may appear out of order, or be lost if the process is killed.
   */
  flushSync(): void;
}

export interface CreateLoggerOptions {
  /** Written as `app` on every line. */
  readonly name: string;
  /** Default `info`. */
  readonly level?: string | undefined;
  /** File descriptor; default 1, stdout. */
  readonly fd?: number | undefined;
}

export function createLogger({ name, level = 'info', fd = 1 }: CreateLoggerOptions): ProcessLogger {
  const destination = pino.destination({ fd, sync: false, minLength: 1, maxLength: LOG_BUFFER_BYTES_MAX });
  // pino calls this method at the exit, and the original retries a failing write forever.
  destination.flushSync = () => quietly(() => writeBuffered(fd, destination as unknown as Buffered));
  const stacks = new SourceStacks(systemClock);
  const error = (thrown: Error): object => {
    const serialized = stdSerializers.err(thrown);
    if (typeof serialized?.stack === 'string') serialized.stack = stacks.read(serialized.stack);
    return serialized;
  };
  let dropped = 0;
  let isExiting = false;
  const write = (line: string): unknown =>
    isExiting ? quietly(() => writeSync(fd, line)) : destination.write(line);
  const logger: PinoLogger = pino(
    {
      level,
      base: { app: name, pid: process.pid },
      timestamp: stdTimeFunctions.isoTime,
      formatters: { level: (label) => ({ level: label }) },
      serializers: { error, err: error },
      redact: { paths: SECRET_PATHS, censor: '[redacted]' },
    },
    { write },
  );
  destination.on('drop', () => dropped++);
  destination.on('drain', () => {
    if (dropped === 0) return;
    const lines = dropped;
    dropped = 0;
    logger.warn({ lines }, 'log lines dropped');
  });
  // A closed stdout must not take the process down, and there is no other place to report it to.
  destination.on('error', () => undefined);
  return Object.assign(logger, {
    flush: () => flushed(destination),
    flushSync: () => {
      isExiting = true;
      destination.flushSync();
    },
  }) as unknown as ProcessLogger;
}

/** The private queue of pino's destination, which `create-logger.spec.ts` covers. */
interface Buffered {
  readonly _bufs: string[];
}

/** @throws if a write fails, or the reader stalls for {@link FLUSH_MAX_MS}. */
function writeBuffered(fd: number, { _bufs: lines }: Buffered): void {
  const deadlineMs = systemClock.monotonicMs() + FLUSH_MAX_MS;
  const bytes = Buffer.from(lines.splice(0).join(''));
  for (let at = 0; at < bytes.length;) {
    try {
      at += writeSync(fd, bytes, at);
    } catch (error) {
      const isFull = (error as NodeJS.ErrnoException).code === 'EAGAIN';
      if (!isFull || systemClock.monotonicMs() > deadlineMs) throw error;
    }
  }
}

function flushed(destination: { flush(done: () => void): void }): Promise<void> {
  return new Promise((resolve) => {
    const timer = setTimeout(resolve, FLUSH_MAX_MS);
    destination.flush(() => {
      clearTimeout(timer);
      resolve();
    });
  });
}

/** A write throws when stdout is gone, full or not yet open; at exit none of these matters. */
function quietly(write: () => void): void {
  try {
    write();
  } catch {
    return;
  }
}
