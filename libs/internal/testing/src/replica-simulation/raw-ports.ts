import type { Target } from '@ringwatch/replica';

/** The ports of a simulated target that takes small writes at once, and has no packed history. */
export const RAW_PORTS = {
  writeBytes: 64 * 1024,
  gatherMs: 0,
  trailMs: 60_000,
  turn: <T>(work: () => Promise<T>): Promise<T> => work(),
  sealedUntil: (): number => -Infinity,
  viewBlocks: (): undefined => undefined,
  packed: undefined,
  samples: undefined,
  summaries: undefined,
  sampleRollups: undefined,
} satisfies Partial<Target>;
