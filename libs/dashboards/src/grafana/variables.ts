/** Converts the variables of `templating.list`. */
import { schemaError, variableSchema, type Variable } from '../schema.ts';
import type { VariableOption } from '../variables/interpolate.ts';
import { AUTO } from '../variables/macros.ts';
import { ALL } from '../vocabulary.ts';
import type { ForeignSource } from './data-sources.ts';
import { at, flag, nonEmpty, objects, patternOf, text, texts, Unsupported, type Json } from './json.ts';

type Source = Pick<Variable, 'type'> & Partial<Variable>;

/** Grafana's sort orders: alphabetical, numerical, case-insensitive and natural. */
const DESCENDING: readonly unknown[] = [2, 4, 6, 8];

/** @throws {Unsupported} */
export function convertVariable(given: Json, foreignSource: ForeignSource): Variable {
  const current = texts(at(given, 'current.value')).map((value) => (value.startsWith(AUTO) ? AUTO : value));
  const variable: Variable = {
    name: text(given.name) ?? '',
    label: text(given.label),
    default: nonEmpty(current),
    multiple: flag(given.multi),
    all: flag(given.includeAll),
    allValue: given.includeAll ? text(given.allValue) : undefined,
    hidden: flag(given.hide === 2),
    ...convertSource(given, foreignSource),
  };
  const error = schemaError(variableSchema, variable);
  if (error !== undefined) throw new Unsupported(error);
  return variable;
}

function convertSource(given: Json, foreignSource: ForeignSource): Source {
  const query = (text(at(given.query, 'query') ?? given.query) ?? text(given.definition) ?? '').trim();
  switch (given.type) {
    case 'query': {
      const foreign = foreignSource(given.datasource);
      if (foreign !== undefined) throw new Unsupported(`the data source "${foreign}" is not supported`);
      const regex = text(given.regex);
      return {
        ...convertQuery(query),
        ...(regex && { pattern: patternOf(regex) }),
        descending: flag(DESCENDING.includes(given.sort)),
      };
    }
    case 'custom':
      // Grafana escapes only the values of variables that allow several.
      return {
        type: 'list',
        options: listOptions(query, given),
        regex: flag(!given.multi && !given.includeAll),
      };
    case 'interval':
      return {
        type: 'list',
        options: [...(given.auto ? [{ value: AUTO, text: 'auto' }] : []), ...listOptions(query, given)],
      };
    case 'constant':
      return { type: 'list', options: [{ value: query }], default: undefined, regex: true, hidden: true };
    case 'textbox':
      return { type: 'text', default: nonEmpty(texts(at(given, 'current.value') ?? query)), regex: true };
    default:
      throw new Unsupported(`the variable type "${text(given.type)}" is not supported`);
  }
}

function convertQuery(query: string): Source {
  const [, call, inner = ''] =
    /^(label_values|label_names|metrics|query_result)\s*\((.*)\)$/s.exec(query) ?? [];
  if (call === 'label_names') return { type: 'labelNames', expr: text(inner.trim()) };
  if (call === 'metrics')
    return {
      type: 'label',
      labelName: '__name__',
      expr: `{__name__=~${JSON.stringify(`.*(${inner || '.'}).*`)}}`,
    };
  if (call !== 'label_values') return { type: 'query', expr: call === undefined ? query : inner };
  const comma = inner.lastIndexOf(',');
  const labelName = inner
    .slice(comma + 1)
    .trim()
    .replaceAll('"', '');
  return { type: 'label', labelName, expr: text(inner.slice(0, Math.max(0, comma)).trim()) };
}

/** Reads `a, b` or `text : value, …`, in which `\,` is a comma. */
function listOptions(query: string, { options }: Json): VariableOption[] {
  if (query === '')
    return texts(objects(options).map(({ value }) => value))
      .filter((value) => value !== ALL)
      .map((value) => ({ value }));
  return query.split(/(?<!\\),/).map((item) => {
    const [first = '', ...rest] = item.replaceAll('\\,', ',').split(' : ');
    return rest.length === 0
      ? { value: first.trim() }
      : { value: rest.join(' : ').trim(), text: first.trim() };
  });
}
