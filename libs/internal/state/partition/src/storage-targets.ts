/** Keeps the storage targets and their watermarks in step with the routes that the log sets. */
import type { StorageRouting, Watermark } from './entry.ts';
import type { HostTable } from './host-table.ts';
import type { SharedCatalogue } from './shared-catalogue.ts';
import { MAIN_CLUSTER, StorageRoutes } from './storage-routes.ts';
import { createStoreSwitch, UNBOUND_IDENTITY, type PartitionSwitch } from './store-switch.ts';

/** The part of the partition's state that a change of routes reads or changes. */
interface RoutingState {
  readonly hosts: HostTable;
  readonly targets: Map<string, Watermark>;
  readonly catalogue: SharedCatalogue;
  readonly timeMs: number;
  routes: StorageRoutes;
  storeSwitch: PartitionSwitch | undefined;
}

const NEW_TARGET = { identity: { server: '', data: '' }, flushed: 0, believed: 0 };

/** Returns the name of a storage tier's target. `main` is the name of the main target. */
export function targetOf(tier: string, main: string): string {
  return tier === MAIN_CLUSTER ? main : `storage/${tier}`;
}

/** Starts the shared targets at `index`. The earlier routes applied only to the embedded store. */
export function switchStore(
  state: RoutingState,
  index: number,
  { routes = [], layout, switchesTo }: Partial<StorageRouting> = {},
): void {
  if (switchesTo === undefined || state.storeSwitch !== undefined) return;
  state.storeSwitch = createStoreSwitch(state.hosts, index, switchesTo);
  state.routes = new StorageRoutes([{ since: index, sinceMs: state.timeMs, routes, layout }]);
  state.catalogue.unseal(0);
  for (const tier of state.routes.tiers) {
    const target = targetOf(tier, switchesTo);
    // A Redis that the cluster has used before has missed the deletions since then.
    const { flushed: heard = index, ends } = state.targets.get(target) ?? {};
    const position = { flushed: index, believed: index, heard, ...(ends !== undefined && { ends }) };
    state.targets.set(target, { target, identity: UNBOUND_IDENTITY, ...position });
  }
}

/** Applies new routes. A newly used storage tier needs no earlier reports, but must apply deletions. */
export function applyRoutes(
  state: RoutingState,
  index: number,
  { routes = [], layout, sealing = [] }: Partial<StorageRouting> = {},
): void {
  if (sealing.join() !== state.routes.sealing.join()) state.catalogue.unseal(0);
  state.routes.sealing = sealing;
  const before = state.routes.tiers;
  if (!state.routes.change({ since: index, sinceMs: state.timeMs, routes, layout })) return;
  state.catalogue.unseal(0);
  // Inherit `ends`: other writers of the store already use the log's current identity, which includes it.
  const ends = Math.max(0, ...Array.from(state.targets.values(), (mark) => mark.ends ?? 0));
  for (const tier of state.routes.tiers) {
    if (before.includes(tier)) continue;
    const target = targetOf(tier, '');
    const known = { ...NEW_TARGET, ...state.targets.get(target), ...(ends > 0 && { ends }) };
    state.targets.set(target, { ...known, target, carried: index });
  }
}

/** The marks of dropped tiers go too: their names may later stand for other servers. */
export function detachFormerRoutes(state: RoutingState, since: number): void {
  const { periods, tiers, sealing } = state.routes;
  if (since !== state.routes.since) return;
  state.routes = new StorageRoutes(periods.slice(-1));
  state.routes.sealing = sealing;
  // The moved windows have bypassed the log.
  state.catalogue.unseal(0);
  for (const tier of tiers) if (!state.routes.tiers.includes(tier)) state.targets.delete(targetOf(tier, ''));
}

/** Returns the minimum of `has` over the shared targets' watermarks, or Infinity if there are none. */
export function minWatermark(
  state: RoutingState,
  named: string | undefined,
  has: (watermark: Watermark) => number,
): number {
  const main = named ?? state.storeSwitch?.target;
  if (main === undefined) return Infinity;
  const known = state.routes.tiers.flatMap((tier) => state.targets.get(targetOf(tier, main)) ?? []);
  return Math.min(...known.map(has));
}
