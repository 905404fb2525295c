/** The findings of the health checks that a start prints. */
import { listStartWarnings, type BrokerEvidence, type ProcessEvidence } from '@ringwatch/health';
import { describeDuration, parseDuration } from '@ringwatch/kernel';
import type { Status } from '@ringwatch/operator-client';
import { getJson, type GetJson } from '../local-json.ts';

export async function readStartWarnings(
  urls: { readonly broker: string; readonly configSync: string },
  env: NodeJS.ProcessEnv,
  get: GetJson = getJson,
): Promise<string[]> {
  const read = <T>(url: string): Promise<T | undefined> =>
    get(url).catch(() => undefined) as Promise<T | undefined>;
  const [status, clock, readiness] = await Promise.all([
    read<Partial<Status>>(`${urls.broker}/api/v1/status`),
    read<BrokerEvidence['clock']>(`${urls.broker}/api/v1/cluster/clock`),
    read<Pick<ProcessEvidence, 'checks'>>(`${urls.configSync}/readyz`),
  ]);
  // A broker that is slow, or requires a token, returns no settings.
  const known = status?.settings === undefined ? { hostRetentionWarning: guessHostRetention(env) } : status;
  return listStartWarnings({
    brokers: [{ name: 'broker', status: known, clock }],
    configSyncs: [{ name: 'config-sync', checks: readiness?.checks }],
  });
}

/** Only the broker knows the history retention, so any host retention may be too short. */
function guessHostRetention(env: NodeJS.ProcessEnv): string | undefined {
  const value = env['RINGWATCH_HOST_RETENTION_MS'];
  if (!value) return undefined;
  const durationMs = parseDuration(value) ?? Number(value);
  return (
    `RINGWATCH_HOST_RETENTION_MS deletes a host with all its history after ${describeDuration(durationMs)} ` +
    'of silence; to keep such hosts, stop ringwatch now, and unset or raise the value'
  );
}
