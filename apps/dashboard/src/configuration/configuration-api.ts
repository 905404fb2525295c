/** The gateway's read-only configuration routes. Times are Unix milliseconds. */
import { getJson } from '../live/rest.ts';

export interface Consumer {
  readonly role: string;
  readonly name: string;
  readonly state: 'current' | 'behind' | 'rejecting' | 'silent';
  readonly lastSeenMs: number;
  readonly behind: readonly string[];
  readonly rejected: readonly { readonly id: string; readonly detail: string }[];
}

export interface StoreStatus {
  readonly store: string;
  readonly fault: string | null;
}

export interface Overview {
  /** The families that the viewer may read. */
  readonly families: readonly string[];
  /** The source of truth. */
  readonly authority: StoreStatus;
  readonly copy: StoreStatus | null;
  readonly mode?: string | null;
  readonly comparisons?: number | null;
  readonly mismatches?: number | null;
  readonly lagMs?: number | null;
  /** Oldest first. */
  readonly drift: readonly { readonly id: string; readonly what: string; readonly atMs: number }[];
  readonly consumers: readonly Consumer[];
}

export interface DocumentVersion {
  readonly version: string;
  /** Absent for a deletion. */
  readonly value?: unknown;
  readonly atMs?: number;
  readonly by?: string;
  readonly reason?: string;
}

export interface DocumentsPage {
  readonly documents: readonly (DocumentVersion & { readonly key: string })[];
  readonly unreadable: readonly string[];
  readonly total: number;
  readonly matching: number;
  readonly page: number;
  readonly pages: number;
}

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

/** Returns the versions of a document, newest first. @throws {Problem} */
export async function getHistory(
  family: string,
  key: string,
  signal: AbortSignal,
): Promise<readonly DocumentVersion[]> {
  const path = `${ROOT}/${encodeURIComponent(family)}/${encodeURIComponent(key)}/history`;
  return (await getJson<{ readonly versions: readonly DocumentVersion[] }>(path, signal)).versions;
}
