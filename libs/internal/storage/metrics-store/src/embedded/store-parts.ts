/** The internals of an `EmbeddedStore`. They are not its members, which would make them public API. */
import { EmbeddedDatabase, type Root } from './embedded-database.ts';
import type { EmbeddedStoreOptions } from './embedded-store-options.ts';
import { RetentionState } from './retention-state.ts';
import { WindowTables } from './window-tables.ts';

export interface StoreParts {
  readonly database: EmbeddedDatabase;
  readonly tables: WindowTables;
  readonly retention: RetentionState;
}

interface Store {
  readonly kind: 'embedded';
}

const PARTS = new WeakMap<Store, StoreParts>();

/** Opens the parts of a new store, and registers them for {@link partsOf}. */
export function openParts(store: Store, options: EmbeddedStoreOptions, root: Root): StoreParts {
  const database = new EmbeddedDatabase(options, root);
  const tables = new WindowTables(database);
  const retention = new RetentionState(database, tables, options.bytesMax ?? Infinity);
  const parts = { database, tables, retention };
  PARTS.set(store, parts);
  return parts;
}

export function partsOf(store: Store): StoreParts {
  return PARTS.get(store) as StoreParts;
}

export function tablesOf(store: Store): WindowTables {
  return partsOf(store).tables;
}
