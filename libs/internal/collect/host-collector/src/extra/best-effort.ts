import type { Logger } from '@ringwatch/kernel';
import { NO_READING, type SlowSource } from './extra-source.ts';

const UNREADABLE =
  'cannot read an optional source of metrics; --disable-source (RINGWATCH_DISABLE_SOURCE) turns it off';

/**
 * Wraps a source that an unprivileged agent may be unable to read. Its first failure is logged. A failure
 * ends no series, and does not degrade the agent.
 */
export function bestEffort(name: string, source: SlowSource, logger: Logger): SlowSource {
  let isLogged = false;
  return {
    periodMs: source.periodMs,
    async read() {
      try {
        return await source.read();
      } catch (error) {
        const problem = error instanceof Error ? error.message : String(error);
        if (!isLogged) logger.warn({ source: name, problem }, UNREADABLE);
        isLogged = true;
        return NO_READING;
      }
    },
  };
}
