/**
 * Makes the retry of a conditional write succeed. If a write takes effect and its response is lost, the retry
 * conflicts with that write, and not with another user's.
 */
import { Problem } from './rest.ts';

export interface StoredDocument {
  /** Null for a document that is not stored, such as a built-in rule. */
  readonly version: string | null;
  readonly value: unknown;
}

export interface DocumentWrite {
  /** Identifies the document. */
  readonly path: string;
  readonly value: unknown;
  /** The version that the edit is based on, or null to create the document. */
  readonly version: string | null;
  /** Returns the new version. @throws {Problem} 409 unless the document has `version`. */
  write(version: string | null): Promise<string | null>;
  read(): Promise<StoredDocument>;
}

const NOT_FOUND = 404;
const CONFLICT = 409;
const UNCONFIRMED_MAX = 10;

/** By path: the values of the writes whose outcome is unknown. */
const unconfirmed = new Map<string, readonly string[]>();

export function isConflict(error: unknown): boolean {
  return error instanceof Problem && error.status === CONFLICT;
}

/** True for an error after which a write may have taken effect. */
export function isUnconfirmed(error: unknown): boolean {
  return !(error instanceof Problem) || error.status === 0 || error.status >= 500;
}

/** Returns the new version. @throws {Problem} 409 only if the stored document is another user's. */
export async function writeDocument(request: DocumentWrite): Promise<string | null> {
  const { path, value } = request;
  try {
    const version = await writeOverOwn(request);
    unconfirmed.delete(path);
    return version;
  } catch (error) {
    const attempts = [...(unconfirmed.get(path) ?? []), toSortedJson(value)];
    if (isUnconfirmed(error)) unconfirmed.set(path, attempts.slice(-UNCONFIRMED_MAX));
    throw error;
  }
}

async function writeOverOwn(request: DocumentWrite): Promise<string | null> {
  const { path, value, version } = request;
  try {
    return await request.write(version);
  } catch (error) {
    if (!isConflict(error)) throw error;
    const stored = await request.read().catch(ignoreNotFound);
    if (stored === undefined) throw error;
    const text = toSortedJson(stored.value);
    const isOwn = unconfirmed.get(path)?.includes(text) ?? false;
    // A browser repeats a request by itself if a reused connection closes.
    if (text === toSortedJson(value) && (isOwn || version !== null)) return stored.version;
    if (isOwn) return request.write(stored.version);
    throw error;
  }
}

/** Succeeds if the document is already deleted. */
export async function deleteDocument(
  remove: () => Promise<unknown>,
  read: () => Promise<StoredDocument>,
): Promise<void> {
  try {
    await remove();
  } catch (error) {
    if (!isConflict(error)) return ignoreNotFound(error);
    const stored = await read().catch(ignoreNotFound);
    if (typeof stored?.version === 'string') throw error;
  }
}

function ignoreNotFound(error: unknown): undefined {
  if (error instanceof Problem && error.status === NOT_FOUND) return undefined;
  throw error;
}

function toSortedJson(document: unknown): string {
  return JSON.stringify(document, (_, value: unknown) => {
    if (typeof value !== 'object' || value === null || Array.isArray(value)) return value;
    return Object.fromEntries(Object.entries(value).sort(([a], [b]) => (a < b ? -1 : 1)));
  });
}
