/** The gateway's read-only configuration routes. Times are Unix milliseconds. */
import type { GatewayResponses } from '@ringwatch/contracts/internal/http';
import { getJson } from '../live/rest.ts';

export type Consumer = Overview['consumers'][number];

export type StoreStatus = Overview['authority'];

export type Overview = GatewayResponses['getConfiguration'];

export type DocumentVersion = GatewayResponses['getConfigurationHistory']['versions'][number];

export type DocumentsPage = GatewayResponses['listConfigurationDocuments'];

const ROOT = '/api/v1/configuration';

/** @throws {Problem} */
export function getOverview(signal: AbortSignal): Promise<Overview> {
  return getJson(ROOT, signal);
}

/** @throws {Problem} */
export function getDocuments(
  family: string,
  find: string,
  page: number,
  signal: AbortSignal,
): Promise<DocumentsPage> {
  const query = new URLSearchParams({ find, page: String(page) });
  return getJson(`${ROOT}/${encodeURIComponent(family)}?${query.toString()}`, signal);
}

/** Returns the first of `families` that has documents, or else the first. @throws {Problem} */
export async function findFamilyInUse(
  families: readonly string[],
  signal: AbortSignal,
): Promise<string | undefined> {
  for (const family of families) {
    const { total } = await getDocuments(family, '', 1, signal);
    if (total > 0) return family;
  }
  return families[0];
}

/** Returns the versions of a document, newest first. @throws {Problem} */
export async function getHistory(
  family: string,
  key: string,
  signal: AbortSignal,
): Promise<readonly DocumentVersion[]> {
  const path = `${ROOT}/${encodeURIComponent(family)}/${encodeURIComponent(key)}/history`;
  return (await getJson<GatewayResponses['getConfigurationHistory']>(path, signal)).versions;
}
