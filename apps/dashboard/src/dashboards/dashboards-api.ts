/** The client for the gateway's saved dashboards. Every function throws a `Problem`. */
import type { GatewayResponses } from '@ringwatch/contracts/internal/http';
import { keyOfTitle, type Dashboard } from '@ringwatch/dashboards';
import { getJson, request } from '../live/rest.ts';
import { deleteDocument, isConflict, writeDocument } from '../live/retried-write.ts';

const PATH = '/api/v1/dashboards';
const TIMEOUT_MS = 30_000;
const NAMESAKES_MAX = 20;

type WithValue<Response, Value> = Omit<Response, 'value'> & { readonly value: Value };
export type Listing = GatewayResponses['listDashboards'];
export type SavedDashboard = WithValue<GatewayResponses['getDashboard'], Dashboard>;
export type SavedVersion = WithValue<
  GatewayResponses['getDashboardHistory']['versions'][number],
  Dashboard | null
>;

function pathOf(key: string): string {
  return `${PATH}/${encodeURIComponent(key)}`;
}

/** During an outage of config-sync, the response is the gateway's copy. */
export function listDashboards(signal: AbortSignal): Promise<Listing> {
  return getJson(`${PATH}?stale=true`, signal);
}

export function getDashboard(key: string, signal = AbortSignal.timeout(TIMEOUT_MS)): Promise<SavedDashboard> {
  return getJson(pathOf(key), signal);
}

/** Like {@link getDashboard}, but accepts the gateway's copy during an outage of config-sync. */
export function getDashboardOrCopy(key: string, signal: AbortSignal): Promise<SavedDashboard> {
  return getJson(`${pathOf(key)}?stale=true`, signal);
}

export async function getVersions(
  key: string,
  signal = AbortSignal.timeout(TIMEOUT_MS),
): Promise<SavedVersion[]> {
  const { versions } = await getJson<{ versions: SavedVersion[] }>(`${pathOf(key)}/history`, signal);
  return versions;
}

/** @param version the version that the edit is based on, or null to create the dashboard. */
export async function saveDashboard(key: string, value: Dashboard, version: string | null): Promise<void> {
  const headers = { accept: 'application/json', 'content-type': 'application/json' };
  const path = pathOf(key);
  const write = async (base: string | null): Promise<null> => {
    const body = JSON.stringify({ value, version: base });
    await request(path, { method: 'PUT', headers, body, signal: AbortSignal.timeout(TIMEOUT_MS) });
    return null;
  };
  await writeDocument({ path, value, version, write, read: () => getDashboard(key) });
}

/** Numbers the title if another dashboard has it. Returns the new key. */
export async function createDashboard(value: Dashboard): Promise<string> {
  for (let number = 1; ; number++) {
    const title = number === 1 ? value.title : `${value.title} (${number})`;
    const key = number === 1 ? keyOfTitle(title) : `${keyOfTitle(value.title)}-${number}`;
    try {
      await saveDashboard(key, { ...value, title }, null);
      return key;
    } catch (error) {
      if (!isConflict(error) || number === NAMESAKES_MAX) throw error;
    }
  }
}

export async function deleteDashboard(key: string, version: string): Promise<void> {
  const path = `${pathOf(key)}?version=${encodeURIComponent(version)}`;
  await deleteDocument(
    () => request(path, { method: 'DELETE', signal: AbortSignal.timeout(TIMEOUT_MS) }),
    () => getDashboard(key),
  );
}
