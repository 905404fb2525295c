import type { MigratedControl } from './cluster-version.ts';
import type { ControlEntry } from './control-entry.ts';
import type { ControlState } from './control-state.ts';
import type { MovedGroup } from './group-moves.ts';

/** This broker's access to the control group. */
export interface ControlPort {
  readonly state: ControlState;
  readonly group: MovedGroup & MigratedControl['group'];
  /** Returns the timestamp for entries that this broker proposes, Unix milliseconds. */
  readonly timeMs: () => number;
  /** Proposes an entry through the leader. Rejects if the entry had no effect or its outcome is unknown. */
  readonly propose: (entry: ControlEntry) => Promise<void>;
}
