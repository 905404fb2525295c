/** Loads the options of a dashboard's variables, and selects their values. */
import { Fault } from '@ringwatch/kernel';
import { OPTIONS_MAX } from '../limits.ts';
import type { Variable } from '../schema.ts';
import { ALL } from '../vocabulary.ts';
import { autoInterval } from './auto-interval.ts';
import {
  interpolateQuery,
  isSafeOutsideQuotes,
  referencesOf,
  type Scope,
  type Selection,
  type VariableOption,
} from './interpolate.ts';
import { AUTO, withMacros, type Timing } from './macros.ts';
import { buildOptions, expandList } from './options.ts';

/** Lists the raw options of a variable, whose `expr` and `labelName` are already interpolated. */
export type ListOptions = (variable: Variable) => Promise<readonly string[]>;

export interface ResolvedVariable {
  readonly variable: Variable;
  readonly options: readonly VariableOption[];
  readonly selection: Selection;
  /** Why the options are unknown. Panels that use the variable must not run their queries. */
  readonly error?: string;
  readonly isTruncated?: boolean;
}

export function scopeOf(resolved: readonly ResolvedVariable[]): Scope {
  return new Map(resolved.map(({ variable, selection }) => [variable.name, selection]));
}

/** Returns the names that the options of `variable` depend on. */
export function dependenciesOf({
  expr = '',
  labelName = '',
  pattern = '',
  options = [],
}: Variable): string[] {
  const listed = options.map(({ value, text = '' }) => `${value} ${text}`);
  return referencesOf([expr, labelName, pattern, ...listed].join(' '));
}

/** Independent variables load concurrently. A failure affects only a variable and its dependents. */
export async function resolveVariables(
  variables: readonly Variable[],
  chosen: ReadonlyMap<string, readonly string[]>,
  timing: Timing,
  list: ListOptions,
): Promise<ResolvedVariable[]> {
  const started = new Map<Variable, Promise<ResolvedVariable>>();

  async function load(variable: Variable, path: readonly Variable[]): Promise<ResolvedVariable> {
    const names = dependenciesOf(variable);
    const needed = variables.filter(({ name }) => names.includes(name));
    const circular = needed.filter((other) => path.includes(other));
    const others = needed.filter((other) => !path.includes(other));
    const inputs = await Promise.all(others.map((other) => start(other, path)));
    const failed = inputs.find(({ error }) => error !== undefined);
    if (failed !== undefined) throw new Error(failed.error);
    const scope = new Map(withMacros(scopeOf(inputs), timing));
    // Published dashboards filter some variables by themselves. Such a filter accepts every value.
    for (const { name } of circular) scope.set(name, { options: [], isAll: true, allValue: '.*' });
    const expanded = expandList(variable, scopeOf(inputs));
    const { options, isTruncated } = await loadOptions(expanded, scope, list);
    const selection = { ...select(expanded, options, chosen.get(variable.name)) };
    // An option is only as trusted as the values that were filled into it.
    if (!inputs.every((input) => isSafeOutsideQuotes(input.selection))) selection.isAuthored = false;
    if (variable.auto && selection.options[0]?.value === AUTO)
      selection.autoInterval = autoInterval(variable.auto, timing.end - timing.start);
    if (isTruncated && selection.isAll && variable.allValue === undefined)
      throw new Error(
        `All cannot list more than ${OPTIONS_MAX} values of $${variable.name}; set its allValue`,
      );
    return { variable, options, selection, isTruncated };
  }

  function start(variable: Variable, path: readonly Variable[]): Promise<ResolvedVariable> {
    const failure = (error: Error): ResolvedVariable => ({
      variable,
      options: [],
      selection: { options: [] },
      error: error instanceof Fault ? error.detail : error.message,
    });
    const result = started.get(variable) ?? load(variable, [...path, variable]).catch(failure);
    started.set(variable, result);
    return result;
  }

  return Promise.all(variables.map((variable) => start(variable, [])));
}

async function loadOptions(
  variable: Variable,
  scope: Scope,
  list: ListOptions,
): Promise<Pick<ResolvedVariable, 'options' | 'isTruncated'>> {
  if (variable.type === 'list' || variable.type === 'text') return { options: variable.options ?? [] };
  const expr = interpolateQuery(variable.expr ?? '', scope);
  const labelName = interpolateQuery(variable.labelName ?? '', scope);
  return buildOptions(variable, await list({ ...variable, expr, labelName }), scope);
}

/**
 * A value of a link is kept even if no series has it, because another host's numbers must not replace it.
 * A default that is not an option gives way to All or to the first option.
 */
function select(
  variable: Variable,
  options: readonly VariableOption[],
  chosen: readonly string[] | undefined,
): Selection {
  const traits = {
    allValue: variable.allValue,
    isRegex: variable.regex,
    isAuthored: variable.type === 'list',
  };
  const wanted = chosen ?? variable.default ?? [];
  if (variable.type === 'text') {
    const [value = ''] = wanted;
    return { ...traits, options: [{ value }], isAuthored: value === variable.default?.[0] };
  }
  const known = new Map(options.map((option) => [option.value, option]));
  const keepsUnknown = chosen !== undefined && !traits.isAuthored;
  const values = [...new Set(wanted)].filter((value) => value !== ALL && (keepsUnknown || known.has(value)));
  if (variable.all && (wanted.includes(ALL) || values.length === 0))
    return { ...traits, options, isAll: true };
  if (values.length === 0) return { ...traits, options: options.slice(0, 1) };
  const selected = values.map((value) => known.get(value) ?? { value });
  return { ...traits, options: variable.multiple ? selected : selected.slice(0, 1) };
}
