/** Warns of a host retention that deletes history before the history's own retention ends. */
import { describeDuration, type Logger } from '@ringwatch/kernel';
import type { SettingsHolder } from '../settings.ts';

/** Returns undefined unless some route keeps history for longer than `hostRetentionMs`. */
export function describeShortHostRetention(
  { retention }: Pick<SettingsHolder, 'retention'>,
  hostRetentionMs = Infinity,
): string | undefined {
  const historyMs = Math.max(...retention.map(({ keptMs }) => keptMs));
  if (hostRetentionMs >= historyMs) return undefined;
  return (
    `--host-retention-ms (RINGWATCH_HOST_RETENTION_MS) is ${hostRetentionMs} milliseconds: ` +
    `a host that is silent for ${describeDuration(hostRetentionMs)}, retired or not, is deleted ` +
    `with all its history, although the history retention is ${describeDuration(historyMs)}; ` +
    `to keep such hosts, stop ringwatch now, and unset the value or raise it to ${historyMs}`
  );
}

/** Logs the warning now, and whenever a change of the settings changes it. */
export function logShortHostRetention(
  settings: Pick<SettingsHolder, 'retention' | 'onChange'>,
  hostRetentionMs: number | undefined,
  logger: Pick<Logger, 'warn'>,
): void {
  let logged: string | undefined;
  const check = (): void => {
    const warning = describeShortHostRetention(settings, hostRetentionMs);
    if (warning !== undefined && warning !== logged) logger.warn({ hostRetentionMs }, warning);
    logged = warning;
  };
  settings.onChange(check);
  check();
}
