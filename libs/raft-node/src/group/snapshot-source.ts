import type { SnapshotSource } from '../peers/peer-transport.ts';

/** Wraps in-memory state as a snapshot source with one chunk, or none if the state is empty. */
export function snapshotOf(state: Uint8Array): SnapshotSource {
  let rest: Uint8Array | undefined = state.length > 0 ? state : undefined;
  return {
    next: () => {
      const chunk = rest;
      rest = undefined;
      return chunk;
    },
    close: () => {
      rest = undefined;
    },
  };
}

/** Reads a whole snapshot into one buffer. @throws {Fault} `data_loss` if it cannot be read. */
export function readSnapshot(source: SnapshotSource): Buffer {
  const chunks: Uint8Array[] = [];
  try {
    for (let chunk = source.next(); chunk !== undefined; chunk = source.next()) chunks.push(chunk);
  } finally {
    source.close();
  }
  return Buffer.concat(chunks);
}
