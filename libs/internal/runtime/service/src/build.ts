/** The version of the running program, and the commit that it was built from. */
export interface Build {
  readonly version: string;
  /** An abbreviated hash, with `-dirty` after uncommitted changes; `unknown` if built without git. */
  readonly commit: string;
}

/** Defined by the bundler (`rolldown.shared.ts`); undeclared in a program that is not one of our bundles. */
declare const RINGWATCH_BUILD: Build | undefined;

export const BUILD: Build =
  typeof RINGWATCH_BUILD === 'undefined' ? { version: 'unknown', commit: 'unknown' } : RINGWATCH_BUILD;

/** The output of `--version`. */
export function describeBuild(program: string): string {
  return `${program} ${BUILD.version} (commit ${BUILD.commit})`;
}
