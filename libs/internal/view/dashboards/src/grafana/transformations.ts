/** Converts transformations. Each one changes the data, so an unknown one makes its panel unsupported. */
import { TIME } from '../data/frame.ts';
import type { Transform } from '../schema.ts';
import { referencesOf } from '../variables/interpolate.ts';
import type { Context } from './context.ts';
import { nonEmpty, patternOf, text, Unsupported } from './json.ts';
import type { Option } from './option.ts';
import { convertCalculation } from './reducers.ts';

const COMPARISONS = {
  equal: '==',
  notEqual: '!=',
  isNull: '==',
  isNotNull: '!=',
  lower: '<',
  lowerOrEqual: '<=',
  greater: '>',
  greaterOrEqual: '>=',
} as const;

/** A converter returns undefined for a mode that is not supported. */
const CONVERTERS: Readonly<Record<string, (options: Option) => Transform[] | undefined>> = {
  merge: () => [{ type: 'merge' }],
  seriesToRows: () => [{ type: 'rows' }],
  joinByField: convertJoin,
  seriesToColumns: convertJoin,
  organize: convertOrganize,
  calculateField: convertCalculate,
  groupBy: convertGroup,
  filterByValue: convertFilter,
  filterFieldsByName: convertFieldFilter,
  renameByRegex: convertReplace,
  sortBy: convertSort,
  limit: (options) => [{ type: 'limit', rows: Number(options.at('limitField').text() ?? 10) }],
  labelsToFields: convertLabels,
  reduce: convertReduce,
};

/** @throws {Unsupported} */
export function convertTransformation(given: Option, { variables }: Context): Transform[] {
  if (given.at('disabled').flag()) {
    given.deactivate();
    return [];
  }
  const convert = given.at('id').choice(CONVERTERS);
  const subject = `the transformation "${text(given.at('id').value)}"`;
  if (convert === undefined) throw new Unsupported(`${subject} is not supported`);
  const transforms = given.at('filter.options').isSet ? undefined : convert(given.at('options'));
  if (transforms === undefined) throw new Unsupported(`${subject} is not supported with these options`);
  given.deactivate('filter');
  if (transforms.length === 0) given.deactivate('id');
  const variable = referencesOf(JSON.stringify(transforms)).find((name) => variables.has(name));
  if (variable !== undefined) given.at('id').report(`$${variable} in ${subject} is not filled in`);
  return transforms;
}

function convertJoin(options: Option): Transform[] | undefined {
  const mode = options.at('mode').text() ?? 'outer';
  if (mode !== 'outer' && mode !== 'inner') return undefined;
  return [
    { type: 'join', field: options.at('byField').text() ?? TIME, inner: mode === 'inner' || undefined },
  ];
}

function convertReplace(options: Option): Transform[] {
  const regex = options.at('regex').text() ?? '(.*)';
  if (/^\/.*\/[ims]*g[ims]*$/s.test(regex))
    options.at('regex').report(`${regex} renames only its first match in a name`);
  const replacement = options.at('renamePattern');
  const fallback = replacement.value === '' ? '' : '$1';
  return [{ type: 'replace', pattern: patternOf(regex), replacement: replacement.text() ?? fallback }];
}

function convertSort(options: Option): Transform[] {
  const sort = options.at('sort.0');
  const field = sort.at('field').text();
  return field === undefined ? [] : [{ type: 'sort', field, descending: sort.at('desc').flag() }];
}

function convertLabels(options: Option): Transform[] | undefined {
  if ((options.at('mode').text() ?? 'columns') !== 'columns') return undefined;
  const names = nonEmpty(options.at('keepLabels').texts());
  return [{ type: 'labels', names, valueLabel: options.at('valueLabel').text() }];
}

function convertReduce(options: Option): Transform[] | undefined {
  if ((options.at('mode').text() ?? 'seriesToRows') !== 'seriesToRows') return undefined;
  const ids = options.at('reducers').value === undefined ? ['max'] : options.at('reducers').texts();
  if (ids.length === 0) return [];
  const labels = options.at('labelsToFields').flag();
  return [{ type: 'reduce', reducers: ids.map(convertCalculation), labels }];
}

function keepFields(names: string[], pattern?: string, except?: true): Transform[] {
  // RE2 has no lookahead, but this common form only excludes a prefix.
  const prefix = /^\^?\(\?!([\w |#]+)\)\.\*\$?$/.exec(pattern ?? '')?.[1];
  if (prefix !== undefined && names.length === 0)
    return [{ type: 'keep', match: { pattern: `^(${prefix})`, except: !except } }];
  const match = nonEmpty({ names: nonEmpty(names), pattern: pattern && patternOf(pattern) });
  return match === undefined ? [] : [{ type: 'keep', match: { ...match, except } }];
}

function convertFieldFilter(options: Option): Transform[] | undefined {
  if (options.at('byVariable').flag()) return undefined;
  return [
    ...keepFields(options.at('include.names').texts(), options.at('include.pattern').text()),
    ...keepFields(options.at('exclude.names').texts(), options.at('exclude.pattern').text(), true),
  ];
}

function convertOrganize(options: Option): Transform[] {
  const fieldsOf = (key: string): Option[] => options.at(key).members();
  const marked = (key: string): string[] =>
    fieldsOf(key).flatMap((field) => (field.flag() ? field.name : []));
  const excluded = new Set(marked('excludeByName'));
  const transforms = [...keepFields(marked('includeByName')), ...keepFields([...excluded], undefined, true)];
  const order = fieldsOf('indexByName')
    .map((field) => ({ name: field.name, rank: field.number() ?? 0 }))
    .filter(({ name }) => !excluded.has(name))
    .sort((a, b) => a.rank - b.rank);
  if (order.length > 0) transforms.push({ type: 'order', names: order.map(({ name }) => name) });
  const names = fieldsOf('renameByName')
    .map((field) => ({ from: field.name, to: field.text() ?? '' }))
    .filter(({ to }) => to !== '');
  if (names.length > 0) transforms.push({ type: 'rename', names });
  return transforms;
}

function convertOperand(operand: Option): string | number | undefined {
  if (operand.at('matcher.id').choice({ byName: true })) return operand.at('matcher.options').text();
  const given = operand.at('fixed').text() ?? operand.text();
  if (given?.includes('$')) return undefined;
  return Number.isFinite(Number(given)) ? Number(given) : given;
}

function convertCalculate(options: Option): Transform[] | undefined {
  const mode = options.at('mode').text() ?? 'reduceRow';
  const alias = options.at('alias').text();
  const replace = options.at('replaceFields').flag();
  if (mode === 'reduceRow') {
    options.deactivate('binary');
    const { reducer, name } = convertCalculation(options.at('reduce.reducer').text() ?? 'sum');
    const names = nonEmpty(options.at('reduce.include').texts());
    return [{ type: 'combine', reducer, names, name: alias ?? name, replace }];
  }
  options.deactivate('reduce', 'binary.reducer');
  const left = convertOperand(options.at('binary.left'));
  const right = convertOperand(options.at('binary.right'));
  const symbol = options.at('binary.operator').text() ?? '+';
  const operator = (['+', '-', '*', '/'] as const).find((each) => each === symbol);
  if (mode !== 'binary' || left === undefined || right === undefined || operator === undefined)
    return undefined;
  const name = alias ?? `${left} ${operator} ${right}`;
  return [{ type: 'calculate', left, operator, right, name, replace }];
}

function convertGroup(options: Option): Transform[] {
  const group: Transform<'group'> = { type: 'group', by: [], reducers: [] };
  for (const field of options.at('fields').members()) {
    const operation = field.at('operation').choice({ groupby: 'key', aggregate: 'value' });
    if (operation === 'key') group.by.push(field.name);
    if (operation !== 'value') {
      field.deactivate('aggregations');
      continue;
    }
    for (const id of field.at('aggregations').texts()) {
      const { reducer } = convertCalculation(id);
      group.reducers.push({ field: field.name, reducer, name: `${field.name} (${id})` });
    }
  }
  return group.by.length === 0 ? [] : [group];
}

function convertFilter(options: Option): Transform[] | undefined {
  const conditions: Transform<'filter'>['conditions'] = [];
  for (const filter of options.at('filters').items()) {
    const operator = filter.at('config.id').choice(COMPARISONS);
    const operand = filter.at('config.options.value').text() ?? '';
    const value = filter.at('config.id').text()?.endsWith('Null') ? null : operand;
    if (operator === undefined || value?.includes('$')) return undefined;
    conditions.push({ field: filter.at('fieldName').text() ?? '', operator, value });
  }
  const all = options.at('match').choice({ all: true, any: null });
  const except = options.at('type').choice({ exclude: true, include: null });
  return [{ type: 'filter', conditions, all, except }];
}
