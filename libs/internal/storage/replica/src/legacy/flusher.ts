import type { FlusherOptions } from '../flush/flusher-options.ts';
import { TargetFlusher } from '../flush/flusher.ts';
import { adaptTarget } from './adapt-target.ts';
import type { StorageTarget } from './storage-target.ts';

interface ReleasedFlusherOptions extends Omit<FlusherOptions, 'target' | 'batchTimeMs'> {
  readonly target: StorageTarget;
}

/** The flusher of release 0.3.0, which writes to a {@link StorageTarget}. */
export class Flusher extends TargetFlusher {
  constructor(options: ReleasedFlusherOptions) {
    super({ ...options, target: adaptTarget(options.target) });
  }
}
