/** `--wait`: polls config-sync until the brokers and gateways have applied the configuration. */
import { sleep, type Clock } from '@ringwatch/kernel';
import { EXIT, Failure, plural, showProgress, tableCell, type Consumer } from '@ringwatch/operator-client';
import { describeConsumer } from './config-output.ts';

export interface WaitSources {
  readonly consumers: () => Promise<readonly Consumer[]>;
  /** Describes the running processes that follow no configuration, and so are no consumers. */
  readonly unconfigured: () => Promise<readonly string[]>;
}

export interface WaitResult {
  readonly consumers: readonly Consumer[];
  readonly lines: readonly string[];
  /** Undefined if the configuration is in force on every running process. */
  readonly failure: Failure | undefined;
}

const POLL_MS = 250;
/** A rejection may predate the write that repairs it, so it counts only once it has lasted this long. */
const REJECTION_GRACE_MS = 10_000;
const NO_BROKER =
  'no broker reports to config-sync; start one, or check its --consul-url (RINGWATCH_CONSUL_URL)';

/** Silent consumers are named but not awaited. An unavailable config-sync is retried until the timeout. */
export async function waitForConsumers(
  sources: WaitSources,
  timeoutMs: number,
  clock: Clock,
): Promise<WaitResult> {
  const startMs = clock.monotonicMs();
  for (; ; await sleep(clock, POLL_MS)) {
    const consumers = await sources.consumers().catch((error: Failure) => error);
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
    const unreached = pending.length > 0 ? [] : await listUnreached(sources, live);
    if (unreached.length > 0 && elapsedMs < timeoutMs) continue;
    const lines = [
      ...consumers
        .filter(({ state }) => state !== 'current')
        .map((one) => `${one.role} ${one.name} is ${one.state}: ${describeConsumer(one)}`),
      `${live.length - pending.length} of ${plural(live.length, 'live consumer')} current`,
    ];
    return { consumers, lines, failure: toFailure(pending, unreached) };
  }
}

/** config-sync lists only the processes that report to it, so its list alone proves nothing. */
async function listUnreached(sources: WaitSources, live: readonly Consumer[]): Promise<readonly string[]> {
  const unconfigured = await sources.unconfigured();
  if (unconfigured.length > 0) return unconfigured.map((line) => tableCell(line));
  return live.some(({ role }) => role === 'broker') ? [] : [NO_BROKER];
}

function toFailure(pending: readonly Consumer[], unreached: readonly string[]): Failure | undefined {
  const stored = 'the configuration is stored, but not in force';
  if (unreached.length > 0) return new Failure(`${stored}: ${unreached.join('; ')}`);
  if (pending.length === 0) return undefined;
  const names = pending.map(({ name }) => name).join(', ');
  return new Failure(`${stored} on ${names}; see "ringwatch config status"`);
}
