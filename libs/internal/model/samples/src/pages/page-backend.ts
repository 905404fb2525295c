/** The storage operations on which a `PageStore` is built. A backend does not decode pages. */
import type { PageEntry } from './page-directory.ts';

/** A host's pages of one window. */
export interface WindowRef {
  readonly hostId: string;
  /** The window's start, in Unix seconds. */
  readonly window: number;
}

/** Page schemas are stored per host, so that deleting a host deletes its series keys. */
export interface SchemaRef {
  readonly hostId: string;
  readonly hash: string;
}

/** A schema that a window's directory names before or after a change. */
export interface SchemaUse {
  readonly hash: string;
  /** The change in the number of windows that use the schema. A schema that no window uses is deleted. */
  readonly change: -1 | 0 | 1;
  /** A new page has this schema. If it is neither stored nor given in `bytes`, the change is `outdated`. */
  readonly isNeeded: boolean;
  readonly bytes?: Uint8Array | undefined;
}

/** An atomic compare-and-swap of one window. */
export interface WindowChange extends WindowRef {
  /** The directory that must still be stored; undefined if the window must not exist. */
  readonly expected: Uint8Array | undefined;
  readonly directory: Uint8Array;
  /** The number and total size of the stored pages that stay. Either all stay or none. */
  readonly kept: { readonly count: number; readonly size: number };
  /** The pages that follow them. */
  readonly pages: readonly Uint8Array[];
  readonly schemas: readonly SchemaUse[];
  /** The time at which the window's last sample expires, in Unix milliseconds. */
  readonly expiryMs: number;
  readonly isFragmented: boolean;
}

/**
 * `outdated`: another writer changed the window. `deleted`: the host was deleted after these samples were
 * logged. `refused`: the store can never accept the change.
 */
export type ChangeOutcome = 'written' | 'outdated' | 'deleted' | 'refused';

/** Applies changes one after another, and returns their outcomes in order. */
export type CommitChanges = (changes: readonly WindowChange[]) => Promise<readonly ChangeOutcome[]>;

/** Permits a read from a Redis replica. The backend raises `stalenessMs` if one serves it. */
export interface ReplicaRead {
  stalenessMs: number;
}

type Values = Promise<readonly (Uint8Array | undefined)[]>;

/** Each result has one element per request, which is undefined for a missing value. */
export interface PageBackend {
  readonly windowSeconds: number;
  /** The ascending starts of the windows that overlap [start, end) and may have pages of the host. */
  windows(hostId: string, start: number, end: number): Promise<Iterable<number>>;
  directories(windows: readonly WindowRef[], read?: ReplicaRead): Values;
  pages(pages: readonly (WindowRef & { readonly entry: PageEntry })[], read?: ReplicaRead): Values;
  schemas(schemas: readonly SchemaRef[]): Values;
  hasSchemas(schemas: readonly SchemaRef[]): Promise<readonly boolean[]>;
}
