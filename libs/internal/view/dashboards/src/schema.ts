/** The dashboard document. An absent field takes its default, which keeps documents and their diffs small. */
import { Fault } from '@ringwatch/kernel';
import { parseDuration } from '@ringwatch/promql/internal/notation';
import { z } from 'zod';
import {
  DASHBOARD_BYTES_MAX,
  GRID_COLUMNS,
  LINKS_MAX,
  OPTIONS_MAX,
  PANEL_HEIGHT_MAX,
  PANELS_MAX,
  QUERIES_MAX,
  ROWS_MAX,
  VARIABLES_MAX,
} from './limits.ts';
import { isSafeTemplate } from './link-template.ts';
import { patternBudgetError, patternError } from './pattern.ts';
import { COLOURS, PANEL_TYPES, REDUCERS } from './vocabulary.ts';

const ITEMS_MAX = 500;
const DURATION_MAX_MS = 10 * 365 * 86_400_000;

const name = z.string().max(1_000);
const names = z.array(name).max(ITEMS_MAX);
const longText = z.string().max(20_000);
const flag = z.boolean().optional();
const reducer = z.enum(REDUCERS);
const reducers = z.array(reducer).max(REDUCERS.length);
const variableName = z.string().regex(/^(?!__)\w{1,100}$/, 'expected letters, digits and underscores');
const duration = name.refine((text) => {
  const durationMs = parseDuration(text) ?? 0;
  return durationMs >= 1_000 && durationMs <= DURATION_MAX_MS;
}, 'expected a duration from 1s to 10y, such as 30s or 6h');
const colour = name.refine(
  (text) => COLOURS.has(text) || /^#[0-9a-f]{6}$/i.test(text),
  `expected #rrggbb or one of ${[...COLOURS.keys()].join(', ')}`,
);
const pattern = name.superRefine((text, context) => {
  const error = patternError(text);
  if (error !== undefined) context.addIssue(error);
});

const linkOptions = {
  title: name.optional(),
  /** The link passes on the time range. */
  keepTime: flag,
  /** The link passes on the values of all variables. */
  keepVariables: flag,
  newTab: flag,
};
/** `expandLink` fills in variables and macros. `/d/UID` opens the dashboard with that uid. */
export const linkSchema = z.strictObject({
  url: z.string().min(1).max(4_000).refine(isSafeTemplate, 'expected an http, https or relative URL'),
  ...linkOptions,
});
const links = z.array(linkSchema).max(LINKS_MAX);
/** Stands for one link to each other dashboard that has all the tags. */
const tagLink = z.strictObject({ tags: z.array(name).max(50), ...linkOptions });

/** A mapping applies to one value, to an inclusive range, to a pattern, or to a missing value and NaN. */
const mapping = z
  .strictObject({
    value: name,
    from: z.number(),
    to: z.number(),
    pattern,
    missing: z.boolean(),
    text: name,
    colour,
  })
  .partial();

const style = z
  .strictObject({
    name,
    unit: name,
    decimals: z.int().min(0).max(20),
    min: z.number(),
    max: z.number(),
    /** The axis covers at least this range, and grows with the data. `min` and `max` take precedence. */
    softMin: z.number(),
    softMax: z.number(),
    /** The axis is logarithmic. It has no place for zero and negative values. */
    log: z.boolean(),
    /** Zero is in the middle of the axis. */
    centred: z.boolean(),
    axisLabel: name,
    colour,
    /**
     * The colours of the values from `min` to `max`, in place of thresholds. A series of a chart has the
     * colour of its last value. In an override, an empty list returns to the thresholds.
     */
    colourScale: z.array(colour).max(10),
    thresholds: z.array(z.strictObject({ from: z.number().optional(), colour: colour.optional() })).max(50),
    /** Thresholds are percentages of the range from `min` to `max`. */
    relative: z.boolean(),
    thresholdLines: z.boolean(),
    mappings: z.array(mapping).max(ITEMS_MAX),
    noValue: name,
    draw: z.enum(['lines', 'steps', 'bars', 'points']),
    stack: z.enum(['none', 'normal', 'percent']),
    /** Only the series of one group are stacked on each other. The default is `A`. */
    stackGroup: name,
    /** A step without a sample interrupts a line, unless it is bridged (`connect`) or drawn as zero. */
    gaps: z.enum(['show', 'connect', 'zero']),
    fill: z.boolean(),
    dashed: z.boolean(),
    /** The series is drawn below the axis. */
    mirrored: z.boolean(),
    rightAxis: z.boolean(),
    hidden: z.boolean(),
    /** The series is drawn, but the legend omits it. */
    unlisted: z.boolean(),
    cell: z.enum(['plain', 'colour', 'background', 'bar']),
    /** The links of a series, a reading or a cell. */
    links,
  })
  .partial();

const comparison = z.enum(['==', '!=', '<', '<=', '>', '>=']);

/** A field matches if it meets any condition. `except` inverts the result. */
const fieldMatch = z
  .strictObject({
    names,
    pattern,
    query: name,
    type: z.enum(['time', 'number', 'text']),
    /** Every value of the field is zero, or is missing. */
    only: z.enum(['zero', 'missing']),
    reduced: z.strictObject({ reducer, operator: comparison, value: z.number() }),
    except: z.boolean(),
  })
  .partial();

const operand = z.union([name, z.number()]);
const calculation = { name, replace: flag };
const condition = z.strictObject({
  field: name,
  operator: comparison,
  value: operand.nullable(),
});

const transform = z.discriminatedUnion('type', [
  z.strictObject({ type: z.literal('merge') }),
  z.strictObject({ type: z.literal('join'), field: name, inner: flag }),
  z.strictObject({ type: z.literal('keep'), match: fieldMatch }),
  z.strictObject({ type: z.literal('order'), names }),
  z.strictObject({
    type: z.literal('rename'),
    names: z.array(z.strictObject({ from: name, to: name })).max(ITEMS_MAX),
  }),
  z.strictObject({ type: z.literal('replace'), pattern, replacement: name }),
  z.strictObject({ type: z.literal('sort'), field: name, descending: flag }),
  z.strictObject({ type: z.literal('limit'), rows: z.int().min(0) }),
  z.strictObject({
    type: z.literal('filter'),
    conditions: z.array(condition).max(50),
    all: flag,
    except: flag,
  }),
  z.strictObject({ type: z.literal('labels'), names: names.optional(), valueLabel: name.optional() }),
  z.strictObject({ type: z.literal('rows') }),
  z.strictObject({
    type: z.literal('reduce'),
    reducers: z.array(z.strictObject({ reducer, name })).max(50),
    labels: flag,
  }),
  z.strictObject({
    type: z.literal('group'),
    by: names,
    reducers: z.array(z.strictObject({ field: name, reducer, name })).max(ITEMS_MAX),
  }),
  z.strictObject({
    type: z.literal('calculate'),
    left: operand,
    operator: z.enum(['+', '-', '*', '/']),
    right: operand,
    ...calculation,
  }),
  z.strictObject({ type: z.literal('combine'), reducer, names: names.optional(), ...calculation }),
]);

const query = z.strictObject({
  /** Overrides and the columns of a table refer to it. The default is a letter by position. */
  id: name.optional(),
  expr: longText.min(1),
  legend: name.optional(),
  instant: flag,
  /** `table` has a column per label. `buckets` subtracts the cumulative buckets of a histogram. */
  format: z.enum(['table', 'buckets']).optional(),
});

export const panelSchema = z.strictObject({
  type: z.enum(PANEL_TYPES),
  title: name.optional(),
  description: longText.optional(),
  x: z
    .int()
    .min(0)
    .max(GRID_COLUMNS - 1),
  /** Counted from the top of the panel's row. */
  y: z
    .int()
    .min(0)
    .max(PANELS_MAX * PANEL_HEIGHT_MAX),
  w: z.int().min(1).max(GRID_COLUMNS),
  h: z.int().min(1).max(PANEL_HEIGHT_MAX),
  repeat: variableName.optional(),
  /** The number of copies side by side. Without it, copies are placed below each other. */
  repeatColumns: z.int().min(1).max(GRID_COLUMNS).optional(),
  queries: z.array(query).max(QUERIES_MAX).optional(),
  /** A duration, or a variable that holds one. */
  minStep: name.optional(),
  points: z.int().min(1).max(2_000).optional(),
  /** Multiplies the step that follows from `minStep` and `points`, and with it `$__interval`. */
  stepFactor: z.int().min(1).max(10).optional(),
  range: duration.optional(),
  shift: duration.optional(),
  transforms: z.array(transform).max(50).optional(),
  style: style.optional(),
  overrides: z
    .array(z.strictObject({ match: fieldMatch, style }))
    .max(ITEMS_MAX)
    .optional(),
  /** `rows` shows every row instead of one value per field. */
  reduce: z.enum([...REDUCERS, 'rows']).optional(),
  fields: fieldMatch.optional(),
  show: z.enum(['value', 'name', 'both']).optional(),
  sparkline: flag,
  /** The colour of a stat fills its tile. */
  background: flag,
  legend: z.union([z.literal(false), reducers]).optional(),
  legendSort: z.strictObject({ by: z.enum([...REDUCERS, 'name']), descending: flag }).optional(),
  sort: z.strictObject({ field: name, descending: flag }).optional(),
  text: longText.optional(),
  links: links.optional(),
  /** The filter of the type `alerts`, which lists firing and pending alerts. Texts may contain variables. */
  alerts: z
    .strictObject({
      /** Label matchers, such as `{job=~"$job"}`. */
      selector: longText,
      /** A part of the alert's name, in any case. */
      name,
      state: z.enum(['firing', 'pending']),
      limit: z.int().min(1).max(ITEMS_MAX),
    })
    .partial()
    .optional(),
  /** The filter of the type `dashboards`, which links to the dashboards that have all words and tags. */
  dashboards: z
    .strictObject({
      search: name,
      tags: z.array(name).max(50),
      limit: z.int().min(1).max(ITEMS_MAX),
      keepTime: z.boolean(),
      keepVariables: z.boolean(),
    })
    .partial()
    .optional(),
  /** The reason why an import could not convert the panel. The panel shows it instead of data. */
  unsupported: name.optional(),
});

export const variableSchema = z.strictObject({
  name: variableName,
  label: name.optional(),
  description: name.optional(),
  type: z.enum(['label', 'labelNames', 'query', 'list', 'text']),
  /** The label whose values are the options of the type `label`. */
  labelName: name.optional(),
  /** A series selector, or any expression for the type `query`. */
  expr: longText.optional(),
  options: z
    .array(z.strictObject({ value: name, text: name.optional() }))
    .max(OPTIONS_MAX)
    .optional(),
  /** Filters the options. Its first group, or its groups `value` and `text`, extract a part. */
  pattern: pattern.optional(),
  /** Every match in a value is an option. With the groups `value` and `text`, the matches form one option. */
  everyMatch: flag,
  descending: flag,
  /** The options keep the order of the response. */
  unsorted: flag,
  /** The option `$__auto` is the time range divided by `steps`, rounded, and at least `min`. */
  auto: z.strictObject({ steps: z.int().min(1).max(10_000), min: duration.optional() }).optional(),
  default: names.optional(),
  multiple: flag,
  all: flag,
  /** The PromQL text that All stands for. By default All lists every option. */
  allValue: name.optional(),
  /** The values are regular expressions, so `=~` does not match them literally. */
  regex: flag,
  hidden: flag,
});

const row = z.strictObject({
  title: name.optional(),
  collapsed: flag,
  repeat: variableName.optional(),
  panels: z.array(panelSchema).max(PANELS_MAX),
});

export const dashboardSchema = z
  .strictObject({
    title: name.regex(/\S/, 'expected a title'),
    /** The identifier of an imported dashboard in Grafana, by which other dashboards link to it. */
    uid: z.string().min(1).max(100).optional(),
    description: longText.optional(),
    tags: z.array(name).max(50).optional(),
    links: z
      .array(z.union([linkSchema, tagLink]))
      .max(LINKS_MAX)
      .optional(),
    range: duration.optional(),
    refresh: duration.optional(),
    scrapeInterval: duration.optional(),
    variables: z.array(variableSchema).max(VARIABLES_MAX).optional(),
    rows: z.array(row).max(ROWS_MAX),
  })
  .refine(({ rows }) => rows.flatMap(({ panels }) => panels).length <= PANELS_MAX, {
    path: ['rows'],
    error: `a dashboard has at most ${PANELS_MAX} panels; split it`,
  })
  .refine(({ variables = [] }) => new Set(variables.map(({ name }) => name)).size === variables.length, {
    path: ['variables'],
    error: 'two variables have the same name',
  });

export type Dashboard = z.infer<typeof dashboardSchema>;
export type Row = z.infer<typeof row>;
export type Panel = z.infer<typeof panelSchema>;
export type PanelQuery = z.infer<typeof query>;
export type Variable = z.infer<typeof variableSchema>;
export type Style = z.infer<typeof style>;
export type Link = z.infer<typeof linkSchema>;
export type TagLink = z.infer<typeof tagLink>;
export type Mapping = z.infer<typeof mapping>;
export type FieldMatch = z.infer<typeof fieldMatch>;
export type Transform<Type = string> = Extract<z.infer<typeof transform>, { type: Type }>;

/** Describes the first violations of a schema. Returns undefined for a valid value. */
export function schemaError(schema: z.ZodType, value: unknown): string | undefined {
  const budgetError = patternBudgetError(value);
  if (budgetError !== undefined) return `pattern: ${budgetError}`;
  const issues = schema.safeParse(value).error?.issues.slice(0, 3);
  return issues
    ?.map(({ path, message }) => `${path.join('.') || 'document'}: ${message.slice(0, 200)}`)
    .join('; ');
}

/** @throws {Fault} `invalid_argument`, reason `document_too_large` or `document_invalid`. */
export function checkDashboard(value: unknown): Dashboard {
  const bytes = new TextEncoder().encode(JSON.stringify(value)).length;
  if (bytes > DASHBOARD_BYTES_MAX) {
    const detail = `the dashboard has ${bytes} bytes, and the limit is ${DASHBOARD_BYTES_MAX}; split it`;
    throw new Fault('invalid_argument', detail, { reason: 'document_too_large' });
  }
  const error = schemaError(dashboardSchema, value);
  if (error !== undefined) throw new Fault('invalid_argument', error, { reason: 'document_invalid' });
  return value as Dashboard;
}
