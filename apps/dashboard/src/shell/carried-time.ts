/** Carries the time range from one view to the next, also across views that have no time range. */
import { signal } from '@preact/signals';
import {
  ALERT_HISTORY,
  ALERTS,
  CHANGES,
  DASHBOARDS,
  EXPLORE,
  hostRoute,
  route,
  SYSTEM,
  TOP,
  type Range,
  type Route,
  type TimeSpan,
} from '../route.ts';

interface CarriedTime {
  /** Undefined until the user chooses a range. Each view has its own default until then. */
  readonly range: Range | undefined;
  readonly frozen: TimeSpan | undefined;
  readonly compare?: Range | undefined;
}

const DEFAULT_ROUTES = [ALERT_HISTORY, ALERTS, CHANGES, DASHBOARDS, EXPLORE, SYSTEM, TOP, hostRoute('')];

const carried = signal<CarriedTime>({ range: undefined, frozen: undefined });

route.subscribe((here) => {
  carried.value = timeAfter(carried.peek(), here);
});

function timeAfter(before: CarriedTime, here: Route): CarriedTime {
  if (!('range' in here)) return before;
  const { frozen, compare } = here;
  if (here.page === 'fleet') return { range: here.range ?? before.range, frozen, compare };
  const isDefault = DEFAULT_ROUTES.some(({ page, range }) => page === here.page && range === here.range);
  const isChosen = before.range !== undefined || !isDefault;
  return { range: isChosen ? here.range : undefined, frozen, compare };
}

/** Returns the target of a link to another view, with the current time range. */
export function withCarriedTime<To extends Route>(to: To): To {
  const { range, frozen, compare } = carried.value;
  if (!('range' in to)) return to;
  // The fleet's charts read every host, so a long range applies to them only if it is chosen there.
  return { ...to, range: to.page === 'fleet' ? to.range : (range ?? to.range), frozen, compare };
}
