/**
 * Returns one Vitest tag per program, after providing the programs of the suite's specs below `folder`.
 * @throws in CI if one of those programs is unavailable.
 */
export function programTags(folder: string, suite: string): Promise<{ name: string; skip?: true }[]>;
