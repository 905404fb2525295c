/** `--wait`: polls config-sync until the brokers and gateways have applied the configuration. */
import { sleep, type Clock } from '@ringwatch/kernel';
import {
  EXIT,
  Failure,
  plural,
  showProgress,
  type ConfigApi,
  type Consumer,
} from '@ringwatch/operator-client';
import { describeConsumer } from './config-output.ts';

export interface WaitResult {
  readonly consumers: readonly Consumer[];
  readonly lines: readonly string[];
  /** Undefined if every live consumer is current. */
  readonly failure: Failure | undefined;
}

const POLL_MS = 250;
/** A rejection may predate the write that repairs it, so it counts only once it has lasted this long. */
const REJECTION_GRACE_MS = 10_000;

/** Silent consumers are named but not awaited. An unavailable config-sync is retried until the timeout. */
export async function waitForConsumers(
  api: Pick<ConfigApi, 'consumers'>,
  timeoutMs: number,
  clock: Clock,
): Promise<WaitResult> {
  const startMs = clock.monotonicMs();
  for (; ; await sleep(clock, POLL_MS)) {
    const consumers = await api.consumers().catch((error: Failure) => error);
    const elapsedMs = clock.monotonicMs() - startMs;
    if (consumers instanceof Error) {
      if (consumers.exitCode === EXIT.unavailable && elapsedMs < timeoutMs) continue;
      const failure = new Failure(`cannot wait for the consumers: ${consumers.message}`, consumers.exitCode);
      return { consumers: [], lines: [], failure };
    }
    const live = consumers.filter(({ state }) => state !== 'silent');
    const pending = live.filter(({ state }) => state !== 'current');
    showProgress(`waiting for ${plural(pending.length, 'consumer')}`);
    const isRejected = pending.every(({ state }) => state === 'rejecting') && elapsedMs >= REJECTION_GRACE_MS;
    if (pending.length > 0 && !isRejected && elapsedMs < timeoutMs) continue;
    const lines = [
      ...consumers
        .filter(({ state }) => state !== 'current')
        .map((one) => `${one.role} ${one.name} is ${one.state}: ${describeConsumer(one)}`),
      live.length === 0
        ? 'warning: no consumer reports to config-sync, so none was awaited'
        : `${live.length - pending.length} of ${plural(live.length, 'live consumer')} current`,
    ];
    const names = pending.map(({ name }) => name).join(', ');
    const detail = `the configuration is stored, but not in force on ${names}; see "ringwatch config status"`;
    return { consumers, lines, failure: pending.length === 0 ? undefined : new Failure(detail) };
  }
}
