import type { ConfigDocument } from '../document.ts';

/** One family as it was last read from one store. */
export interface FamilyView {
  readonly family: string;
  /** The readable documents by key, including tombstones. */
  readonly documents: ReadonlyMap<string, ConfigDocument>;
  /** The error of each unreadable document, by key. */
  readonly unreadable: ReadonlyMap<string, string>;
}

/** Receives a view after a read. `changed` is set if no other document of the view has changed. */
export type ViewListener = (view: FamilyView, changed?: readonly ConfigDocument[]) => void;
