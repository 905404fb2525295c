/** Repeats the revocations that the source of truth has lost, as after the restore of a Consul snapshot. */
import { keepRevocations, type AccessDocument } from '@ringwatch/access';
import { toFault, type Clock, type Logger } from '@ringwatch/kernel';
import type { ConfigReader } from './config-reader.ts';
import type { ConfigWriter } from './config-writer.ts';
import { ACCESS_KEY } from './families.ts';
import { Wakeup } from './wakeup.ts';

const RETRY_MS = 10_000;
const REASON = 'repeat the revocations that an earlier version had';

interface Parts {
  readonly reader: ConfigReader;
  readonly writer: ConfigWriter;
  readonly clock: Clock;
  readonly logger: Logger;
}

/**
 * Runs until the signal aborts, and never rejects. It must start before the relay, because the reader
 * discards the rules of its snapshot when the relay begins a new epoch.
 */
export async function repeatRevocations(
  { reader, writer, clock, logger }: Parts,
  signal: AbortSignal,
): Promise<void> {
  const wakeup = new Wakeup(clock);
  const unsubscribe = reader.onChange(({ family }) => {
    if (family === 'access') wakeup.wake();
  });
  let earlier: AccessDocument[] = [];
  while (!signal.aborted) {
    const { value, version } = reader.get('access', ACCESS_KEY);
    const rules = value as AccessDocument | undefined;
    if (rules !== undefined) {
      const kept = keepRevocations(rules, earlier, clock.nowMs());
      earlier = [kept];
      if (kept !== rules) {
        await writer.putJson('access', ACCESS_KEY, kept, { ifVersion: version, reason: REASON }).then(
          () => logger.warn({}, 'the access rules had lost revocations, which were written again'),
          (error: unknown) =>
            logger.warn({ detail: toFault(error).detail }, 'cannot repeat lost revocations'),
        );
      }
    }
    await wakeup.wait(RETRY_MS, signal);
  }
  unsubscribe();
}
