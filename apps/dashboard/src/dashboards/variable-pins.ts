/** Writes the selections that depend on the data into the URL, so that new series do not change them. */
import { ALL, type ResolvedVariable } from '@ringwatch/dashboards';
import { useLayoutEffect } from 'preact/hooks';
import { navigate, type DashboardsRoute } from '../route.ts';
import type { BoardState } from './board-state.ts';
import type { VariableParams } from './variable-params.ts';

/** @param state undefined while it does not belong to `route`. */
export function usePinnedVariables(route: DashboardsRoute, state: BoardState | undefined): void {
  useLayoutEffect(() => {
    // The first of an incomplete list of options may be the wrong one. Navigation would hide a URL's error.
    if (state === undefined || state.warnings.length > 0 || route.refusedTime !== undefined) return;
    const missing = state.variables.filter(
      ({ variable }) =>
        !Object.hasOwn(route.variables, variable.name) &&
        variable.type !== 'list' &&
        variable.type !== 'text',
    );
    const pins = paramsOf(missing);
    if (Object.keys(pins).length > 0)
      navigate({ ...route, variables: { ...route.variables, ...pins } }, 'replace');
  }, [state]);
}

/** A hidden variable has no control to undo a selection, so it keeps following the data. */
function paramsOf(variables: readonly ResolvedVariable[]): VariableParams {
  const entries = variables.flatMap(({ variable, selection }) => {
    const values = selection.isAll ? [ALL] : selection.options.map(({ value }) => value);
    return variable.hidden || values.length === 0 ? [] : [[variable.name, values] as const];
  });
  return Object.fromEntries(entries);
}
