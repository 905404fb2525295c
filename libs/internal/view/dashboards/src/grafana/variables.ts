/** Converts the variables of `templating.list`. */
import { schemaError, variableSchema, type Variable } from '../schema.ts';
import type { VariableOption } from '../variables/interpolate.ts';
import { AUTO, secondsOf } from '../variables/macros.ts';
import { ALL } from '../vocabulary.ts';
import type { ForeignSource } from './data-sources.ts';
import { flag, nonEmpty, objects, patternOf, text, texts, Unsupported } from './json.ts';
import type { Option } from './option.ts';
import { reportUnknownFormat } from './references.ts';

type Source = Pick<Variable, 'type'> & Partial<Variable>;

/** Grafana's alphabetical, numerical, case-insensitive and natural orders all become the natural order. */
const IS_DESCENDING = { 0: null, 1: false, 2: true, 3: false, 4: true, 5: false, 6: true, 7: false, 8: true };
const DEFAULT_AUTO = { steps: 30, min: '10s' };

/**
 * @param inputs the values of the references that an export for sharing puts into constants.
 * @throws {Unsupported}
 */
export function convertVariable(
  given: Option,
  foreignSource: ForeignSource,
  inputs: ReadonlyMap<string, unknown>,
): Variable {
  const current = given.at('current.value').texts();
  const all = given.at('includeAll').flag();
  if (!all) given.deactivate('allValue');
  const query = readQuery(given);
  const variable: Variable = {
    name: given.at('name').text() ?? '',
    label: given.at('label').text(),
    description: given
      .at('description')
      .read((value) => variableSchema.shape.description.safeParse(text(value)).data),
    default: nonEmpty(current.map((value) => (value.startsWith(AUTO) ? AUTO : value))),
    multiple: given.at('multi').flag(),
    all,
    allValue: all && given.at('allValue').text(),
    // 1 hides only the label, and 3 moves the variable into a menu.
    hidden: given.at('hide').choice({ 0: null, 1: null, 2: true, 3: null, false: null }),
    ...convertSource(given, text(inputs.get(query)) ?? query, foreignSource),
  };
  if (/\$\{?[a-z_]/i.test(variable.allValue ?? ''))
    given.at('allValue').report('the variable in the value of All is not filled in');
  const error = schemaError(variableSchema, variable);
  if (error !== undefined) throw new Unsupported(error);
  return variable;
}

function readQuery(given: Option): string {
  const forms = ['query.query', 'query', 'definition'].map((path) => given.at(path));
  const option = forms.find(({ value }) => text(value) !== undefined);
  const query = option?.text()?.trim() ?? '';
  if (option !== undefined) reportUnknownFormat(option, query);
  return query;
}

function convertSource(given: Option, query: string, foreignSource: ForeignSource): Source {
  const type = given.at('type').text();
  const saved = given.at('options').value;
  if (type !== 'query') given.deactivate('regex', 'sort');
  switch (type) {
    case 'query': {
      const foreign = foreignSource(given.at('datasource').value);
      if (foreign !== undefined) throw new Unsupported(`the data source "${foreign}" is not supported`);
      const regex = given.at('regex').text();
      const isDescending = given.at('sort').choice(IS_DESCENDING);
      return {
        ...convertQuery(query),
        ...(regex && {
          pattern: patternOf(regex),
          everyMatch: flag(/^\/.*\/[imsuy]*g[imsuy]*$/s.test(regex)),
        }),
        descending: flag(isDescending),
        unsorted: flag(isDescending === undefined),
      };
    }
    case 'custom':
      if (given.at('valuesFormat').value === 'json')
        throw new Unsupported('options in JSON are not supported');
      // Grafana escapes only the values of variables that allow several.
      return {
        type: 'list',
        options: listOptions(query, saved),
        regex: flag(!given.at('multi').value && !given.at('includeAll').value),
      };
    case 'switch':
      return { type: 'list', options: listOptions('', saved), regex: true };
    case 'interval':
      return convertInterval(given, listOptions(query, saved));
    case 'constant':
      given.deactivate('skipUrlSync');
      return { type: 'list', options: [{ value: query }], default: undefined, regex: true, hidden: true };
    case 'textbox':
      return {
        type: 'text',
        default: nonEmpty(texts(given.at('current.value').value ?? query)),
        regex: true,
      };
    default:
      throw new Unsupported(`the variable type "${type}" is not supported`);
  }
}

function convertInterval(given: Option, options: VariableOption[]): Source {
  if (!given.at('auto').flag()) {
    given.deactivate('auto_count', 'auto_min');
    return { type: 'list', options };
  }
  const steps = given.at('auto_count').integer(0, 10_000) || DEFAULT_AUTO.steps;
  const min = given.at('auto_min').read((value) => secondsOf(text(value)) || undefined);
  return {
    type: 'list',
    options: [{ value: AUTO, text: 'auto' }, ...options],
    auto: { steps, min: min === undefined ? DEFAULT_AUTO.min : `${min}s` },
  };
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
function listOptions(query: string, options: unknown): VariableOption[] {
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
