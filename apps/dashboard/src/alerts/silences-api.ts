import type { GatewayResponses } from '@ringwatch/contracts/internal/http';
import { getJson, request } from '../live/rest.ts';
import { silenceChanges } from './alert-state.ts';

export type SilenceListing = GatewayResponses['listSilences'];

const SILENCES = '/api/v1/silences';
const TIMEOUT_MS = 15_000;

/** @throws {Problem} */
export function getSilences(signal: AbortSignal): Promise<SilenceListing> {
  return getJson(SILENCES, signal);
}

/** @throws {Problem} */
export async function createSilence(fields: object): Promise<void> {
  const headers = { accept: 'application/json', 'content-type': 'application/json' };
  await request(SILENCES, {
    method: 'POST',
    headers,
    body: JSON.stringify(fields),
    signal: AbortSignal.timeout(TIMEOUT_MS),
  });
  silenceChanges.value++;
}

/** @throws {Problem} */
export async function expireSilence(id: string): Promise<void> {
  await request(`${SILENCES}/${encodeURIComponent(id)}`, {
    method: 'DELETE',
    signal: AbortSignal.timeout(TIMEOUT_MS),
  });
  silenceChanges.value++;
}
