/** The internals of an `EmbeddedStore`, which its maintenance jobs share. */
import { EmbeddedDatabase, type Root } from './embedded-database.ts';
import type { EmbeddedStoreOptions } from './embedded-store-options.ts';
import { RetentionState } from './retention-state.ts';
import { WindowTables } from './window-tables.ts';

export interface StoreParts {
  readonly database: EmbeddedDatabase;
  readonly tables: WindowTables;
  readonly retention: RetentionState;
}

export function openParts(options: EmbeddedStoreOptions, root: Root): StoreParts {
  const database = new EmbeddedDatabase(options, root);
  const tables = new WindowTables(database);
  const retention = new RetentionState(database, tables, options.bytesMax ?? Infinity);
  return { database, tables, retention };
}
