/** A part of a recorded release that no longer works. */
export interface Break {
  /** Identifies the part, for example `@ringwatch/live compileGlob` or `broker --http-port`. */
  readonly item: string;
  readonly problem: string;
}
