import type { ControlState } from './control-state.ts';

/** The ids of the members that may run rule queries for `self`. */
export function rulePeersOf({ members }: Pick<ControlState, 'members'>, self: string): string[] {
  return [...members.values()]
    .filter(({ id }) => id !== self)
    .filter(({ state, inMaintenance, weight }) => state === 'active' && inMaintenance !== true && weight > 0)
    .map(({ id }) => id);
}
