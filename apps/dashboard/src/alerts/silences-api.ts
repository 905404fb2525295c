import type { GatewayResponses } from '@ringwatch/contracts/internal/http';
import { getJson, request } from '../live/rest.ts';
import { isUnconfirmed } from '../live/retried-write.ts';
import { presentSeconds } from '../live/server-clock.ts';
import { silenceChanges } from './alert-state.ts';

export type SilenceListing = GatewayResponses['listSilences'];

const SILENCES = '/api/v1/silences';
const TIMEOUT_MS = 15_000;
const CLOCK_SLACK_SECONDS = 5;

/** @throws {Problem} */
export function getSilences(signal: AbortSignal): Promise<SilenceListing> {
  return getJson(SILENCES, signal);
}

/** The last request, if its outcome is unknown, and when it was first sent, in Unix seconds. */
let unconfirmed: { readonly body: string; readonly sentAt: number } | undefined;

/** A retry adds no second silence, which would outlast the expiry of the first. @throws {Problem} */
export async function createSilence(fields: Readonly<Record<string, string>>): Promise<void> {
  const headers = { accept: 'application/json', 'content-type': 'application/json' };
  const body = JSON.stringify(fields);
  const earlier = unconfirmed?.body === body ? unconfirmed : undefined;
  const attempt = earlier ?? { body, sentAt: presentSeconds() };
  try {
    if (earlier === undefined || !(await wasCreated(fields, earlier.sentAt)))
      await request(SILENCES, { method: 'POST', headers, body, signal: AbortSignal.timeout(TIMEOUT_MS) });
  } catch (error) {
    if (isUnconfirmed(error)) unconfirmed = attempt;
    throw error;
  }
  unconfirmed = undefined;
  silenceChanges.value++;
}

async function wasCreated(fields: Readonly<Record<string, string>>, sentAt: number): Promise<boolean> {
  const { silences } = await getSilences(AbortSignal.timeout(TIMEOUT_MS));
  return silences.some(
    ({ state, start, matchers, comment }) =>
      state === 'active' &&
      start >= sentAt - CLOCK_SLACK_SECONDS &&
      matchers === fields['matchers']?.trim() &&
      comment === fields['comment'],
  );
}

/** @throws {Problem} */
export async function expireSilence(id: string): Promise<void> {
  await request(`${SILENCES}/${encodeURIComponent(id)}`, {
    method: 'DELETE',
    signal: AbortSignal.timeout(TIMEOUT_MS),
  });
  silenceChanges.value++;
}
