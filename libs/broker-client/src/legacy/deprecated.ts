/** Previous names of renamed exports. */
import type { HostSelector } from '../plain-host.ts';

/** @deprecated Use {@link HostSelector}. */
export type HostsWanted = HostSelector;
