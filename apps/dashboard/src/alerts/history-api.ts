/** The client for the periods in which alerts fired. */
import type { GatewayResponses } from '@ringwatch/contracts/internal/http';
import { getJson } from '../live/rest.ts';
import type { TimeSpan } from '../route.ts';

export type History = GatewayResponses['getAlertHistory'];
export type Period = History['periods'][number];
export type PastAlert = GatewayResponses['getPastAlert'];

/** @param matchers empty for all alerts. @throws {Problem} */
export function getHistory(
  { start, end }: TimeSpan,
  matchers: string,
  signal: AbortSignal,
): Promise<History> {
  const query = new URLSearchParams({ start: String(start), end: String(end), matchers });
  return getJson(`/api/v1/alerts/history?${query.toString()}`, signal);
}

/** @param time Unix seconds. @throws {Problem} */
export function getPastAlert(matchers: string, time: number, signal: AbortSignal): Promise<PastAlert> {
  const query = new URLSearchParams({ matchers, time: String(time) });
  return getJson(`/api/v1/alerts/history/details?${query.toString()}`, signal);
}
