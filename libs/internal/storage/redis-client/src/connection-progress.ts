/**
 * Closes a Redis connection that stays silent while a reply is due, so that ioredis replaces it. An idle
 * connection sends PING, which also keeps it in the state table of a firewall.
 *
 * Tested by network-faults.contract.spec.ts.
 */
import { alignedDelayMs, StallDetector } from '@ringwatch/kernel';
import { systemClock } from '@ringwatch/kernel/system';
import type { Redis } from 'ioredis';

/** A connection sends PING after a whole interval without a received byte. */
const IDLE_INTERVAL_MS = 2_000;
/** The silence limit of a connection without `socketTimeout`, such as a subscriber. */
const SILENCE_MS_MAX = 3_000;

/** Must be called before `redis` connects. A client without timeouts may block, and is not monitored. */
export function requireProgress(redis: Redis): void {
  const { socketTimeout, commandTimeout } = redis.options;
  if (socketTimeout === undefined && commandTimeout === undefined) return;
  closeWhenSilent(redis, socketTimeout ?? Math.max(commandTimeout ?? 0, SILENCE_MS_MAX));
  pingWhenIdle(redis);
}

/** Replaces the socket timeout of ioredis, which also expires when only this process was paused. */
function closeWhenSilent(redis: Redis, limitMs: number): void {
  let socket: Redis['stream'] | undefined;
  const detector = new StallDetector(systemClock, limitMs, () => {
    socket?.destroy(new Error(`Socket timeout: no reply within ${limitMs} ms; check Redis and the network`));
  });
  // ioredis prepends its parser to the listeners, so the queue is current here.
  const onData = (): void => {
    if (redis.commandQueue.length === 0) detector.idle();
    else detector.progress();
  };
  // ioredis calls this private method after it has written a command, provided that the option is set.
  const setSocketTimeout = (): void => {
    if (socket !== redis.stream) {
      socket = redis.stream;
      socket.on('data', onData);
      socket.once('close', () => detector.stop());
    }
    detector.expect();
  };
  redis.options.socketTimeout = limitMs;
  Object.assign(redis, { setSocketTimeout });
}

function pingWhenIdle(redis: Redis): void {
  // Inside a transaction, PING would add an element to the reply of EXEC.
  let isInTransaction = false;
  const send = redis.sendCommand.bind(redis);
  redis.sendCommand = (command, stream) => {
    const name = command.name.toLowerCase();
    if (name === 'multi') isInTransaction = true;
    if (name === 'exec' || name === 'discard') isInTransaction = false;
    return send(command, stream);
  };
  let cancelCheck: (() => void) | undefined;
  const scheduleCheck = (): void => {
    const { bytesRead } = redis.stream;
    cancelCheck = systemClock.after(alignedDelayMs(systemClock, IDLE_INTERVAL_MS), () => {
      const isIdle = redis.stream.bytesRead === bytesRead && redis.commandQueue.length === 0;
      // An error reply, such as NOPERM, proves progress too.
      if (isIdle && !isInTransaction) redis.ping().catch(() => undefined);
      scheduleCheck();
    });
  };
  redis.on('ready', () => {
    cancelCheck?.();
    if (!redis.stream.destroyed) scheduleCheck();
  });
  redis.on('close', () => {
    isInTransaction = false;
    cancelCheck?.();
  });
}
