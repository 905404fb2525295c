/** Converts transformations. Each one changes the data, so an unknown one makes its panel unsupported. */
import { TIME } from '../data/frame.ts';
import type { Transform } from '../schema.ts';
import {
  at,
  flag,
  lookUp,
  nonEmpty,
  number,
  object,
  objects,
  patternOf,
  text,
  texts,
  Unsupported,
  type Json,
} from './json.ts';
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
const CONVERTERS: Readonly<Record<string, (options: Json) => Transform[] | undefined>> = {
  merge: () => [{ type: 'merge' }],
  seriesToRows: () => [{ type: 'rows' }],
  joinByField: convertJoin,
  seriesToColumns: convertJoin,
  organize: convertOrganize,
  calculateField: convertCalculate,
  groupBy: convertGroup,
  filterByValue: convertFilter,
  filterFieldsByName: ({ include, exclude, byVariable }) =>
    byVariable ? undefined : [...keepFields(object(include)), ...keepFields(object(exclude), true)],
  renameByRegex: ({ regex, renamePattern }) => [
    {
      type: 'replace',
      pattern: patternOf(text(regex) ?? '(.*)'),
      replacement: typeof renamePattern === 'string' ? renamePattern : '$1',
    },
  ],
  sortBy: ({ sort }) =>
    objects(sort)
      .slice(0, 1)
      .map(({ field, desc }) => ({ type: 'sort', field: text(field) ?? '', descending: flag(desc) })),
  limit: ({ limitField = 10 }) => [{ type: 'limit', rows: number(limitField) ?? Number.NaN }],
  labelsToFields: ({ mode, keepLabels, valueLabel }) =>
    mode === 'rows'
      ? undefined
      : [{ type: 'labels', names: nonEmpty(texts(keepLabels)), valueLabel: text(valueLabel) }],
  reduce: ({ mode, reducers = ['max'], labelsToFields }) =>
    mode === 'reduceFields'
      ? undefined
      : [{ type: 'reduce', reducers: texts(reducers).map(convertCalculation), labels: flag(labelsToFields) }],
};

/** @throws {Unsupported} */
export function convertTransformation({ id, options, disabled, filter }: Json): Transform[] {
  if (disabled) return [];
  const convert = lookUp(CONVERTERS, id);
  const subject = `the transformation "${text(id)}" is not supported`;
  if (convert === undefined) throw new Unsupported(subject);
  const transforms = at(filter, 'options') ? undefined : convert(object(options));
  if (transforms === undefined) throw new Unsupported(`${subject} with these options`);
  return transforms;
}

function convertJoin({ byField, mode }: Json): Transform[] | undefined {
  if (mode === 'outerTabular') return undefined;
  return [{ type: 'join', field: text(byField) ?? TIME, inner: flag(mode === 'inner') }];
}

function keepFields({ names, pattern }: Json, except?: true): Transform[] {
  const given = text(pattern);
  const match = nonEmpty({ names: nonEmpty(texts(names)), pattern: given && patternOf(given) });
  return match === undefined ? [] : [{ type: 'keep', match: { ...match, except } }];
}

function convertOrganize({ includeByName, excludeByName, indexByName, renameByName }: Json): Transform[] {
  const marked = (marks: unknown): string[] =>
    Object.keys(object(marks)).filter((name) => object(marks)[name]);
  const excluded = new Set(marked(excludeByName));
  const transforms = [
    ...keepFields({ names: marked(includeByName) }),
    ...keepFields({ names: [...excluded] }, true),
  ];
  const ranks = Object.entries(object(indexByName)).filter(([name]) => !excluded.has(name));
  ranks.sort(([, a], [, b]) => (number(a) ?? 0) - (number(b) ?? 0));
  if (ranks.length > 0) transforms.push({ type: 'order', names: ranks.map(([name]) => name) });
  const names = marked(renameByName).map((from) => ({ from, to: text(object(renameByName)[from]) ?? from }));
  if (names.length > 0) transforms.push({ type: 'rename', names });
  return transforms;
}

function convertOperand(operand: unknown): string | number | undefined {
  if (at(operand, 'matcher.id') === 'byName') return text(at(operand, 'matcher.options'));
  const given = text(at(operand, 'fixed') ?? operand);
  if (given?.includes('$')) return undefined;
  return Number.isFinite(Number(given)) ? Number(given) : given;
}

function convertCalculate({
  mode = 'reduceRow',
  alias,
  binary,
  reduce,
  replaceFields,
}: Json): Transform[] | undefined {
  const replace = flag(replaceFields);
  if (mode === 'reduceRow') {
    const { reducer, name } = convertCalculation(text(at(reduce, 'reducer')) ?? 'sum');
    return [
      {
        type: 'combine',
        reducer,
        names: nonEmpty(texts(at(reduce, 'include'))),
        name: text(alias) ?? name,
        replace,
      },
    ];
  }
  const left = convertOperand(at(binary, 'left'));
  const right = convertOperand(at(binary, 'right'));
  const operator = (['+', '-', '*', '/'] as const).find((each) => each === (at(binary, 'operator') ?? '+'));
  if (mode !== 'binary' || left === undefined || right === undefined || operator === undefined)
    return undefined;
  return [
    {
      type: 'calculate',
      left,
      operator,
      right,
      name: text(alias) ?? `${left} ${operator} ${right}`,
      replace,
    },
  ];
}

function convertGroup({ fields }: Json): Transform[] {
  const having = (operation: string): [string, unknown][] =>
    Object.entries(object(fields)).filter(([, options]) => at(options, 'operation') === operation);
  const by = having('groupby').map(([name]) => name);
  const reducers = having('aggregate').flatMap(([field, options]) =>
    texts(at(options, 'aggregations')).map((id) => ({
      field,
      reducer: convertCalculation(id).reducer,
      name: `${field} (${id})`,
    })),
  );
  return by.length === 0 ? [] : [{ type: 'group', by, reducers }];
}

function convertFilter({ filters, match, type }: Json): Transform[] | undefined {
  const conditions: Transform<'filter'>['conditions'] = [];
  for (const { fieldName, config } of objects(filters)) {
    const id = text(at(config, 'id'));
    const operator = lookUp(COMPARISONS, id);
    const value = id?.endsWith('Null') ? null : (text(at(config, 'options.value')) ?? '');
    if (operator === undefined || value?.includes('$')) return undefined;
    conditions.push({ field: text(fieldName) ?? '', operator, value });
  }
  return [{ type: 'filter', conditions, all: flag(match === 'all'), except: flag(type === 'exclude') }];
}
