import type { GatewayResponses } from '@ringwatch/contracts/internal/http';
import { request } from '../../live/rest.ts';
import { untilPresent } from '../../live/server-clock.ts';
import type { TimeSpan } from '../../route.ts';
import type { AlertCondition, AlertDraft } from './alert-draft.ts';

export type Preview = GatewayResponses['previewAlert'];

const SAVE_TIMEOUT_MS = 15_000;

/** @throws {Problem} */
export async function previewAlert(
  condition: AlertCondition,
  span: TimeSpan,
  signal: AbortSignal,
): Promise<Preview> {
  const response = await post('/api/v1/alerts/preview', { ...condition, ...untilPresent(span) }, signal);
  return (await response.json()) as Preview;
}

/** @throws {Problem} with the status 409 if a rule has this name. */
export async function createRule(
  { name, severity, summary }: AlertDraft,
  condition: AlertCondition,
): Promise<void> {
  const value = { ...condition, severity, ...(summary !== '' && { summary }) };
  await post('/api/v1/alert-rules', { key: name, value }, AbortSignal.timeout(SAVE_TIMEOUT_MS));
}

function post(path: string, body: object, signal: AbortSignal): Promise<Response> {
  const headers = { accept: 'application/json', 'content-type': 'application/json' };
  return request(path, { method: 'POST', headers, body: JSON.stringify(body), signal });
}
