export type PlantedBug = readonly [file: string, from: string, to: string];
export function importWithBug<Module>(sources: URL, bug: PlantedBug, entry?: string): Promise<Module>;

/** A text replacement in one source file. */
export interface Edit {
  /** Relative to the root of the copied sources. */
  readonly file: string;
  /** Must occur exactly once. Differences in the amount of whitespace are ignored. */
  readonly find: string;
  readonly replace: string;
}
export function applyEdit(text: string, edit: Edit): string;
