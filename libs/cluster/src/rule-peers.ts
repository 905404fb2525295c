import type { ControlState } from './control-state.ts';

/** A member of this version serves `RuleService`, whatever the cluster version is. */
const RULE_SERVICE_VERSION = 8;

/** The ids of the members that may run rule queries for `self`. */
export function rulePeersOf({ members }: Pick<ControlState, 'members'>, self: string): string[] {
  return [...members.values()]
    .filter(({ id, version }) => id !== self && version >= RULE_SERVICE_VERSION)
    .filter(({ state, inMaintenance, weight }) => state === 'active' && inMaintenance !== true && weight > 0)
    .map(({ id }) => id);
}
