/** Converts a panel's `fieldConfig` to its style and its overrides. */
import { patternError } from '../pattern.ts';
import type { FieldMatch, Panel, Style } from '../schema.ts';
import { convertThresholds } from './colours.ts';
import type { Context } from './context.ts';
import { convertProperties, type Properties } from './field-properties.ts';
import { lookUp, nonEmpty, patternOf, texts, Unsupported } from './json.ts';
import type { Option } from './option.ts';
import { findReducer } from './reducers.ts';

export type Override = NonNullable<Panel['overrides']>[number];

interface StyledPanel {
  readonly type: Panel['type'];
  /** The panel's `fieldConfig.defaults`. */
  readonly defaults: Option;
  readonly context: Context;
}

const DEFAULT_STYLE = {
  draw: 'lines',
  stack: 'none',
  stackGroup: 'A',
  cell: 'plain',
  gaps: 'show',
  unit: 'short',
};
const COMPARISONS = { eq: '==', neq: '!=', lt: '<', lte: '<=', gt: '>', gte: '>=' } as const;
/** An override without a value removes the panel's setting, which a document cannot express for these. */
const NOT_REMOVABLE = ['min', 'max', 'decimals', 'noValue', 'displayName', 'custom.axisLabel'];

/** Merges styles, of which the last wins, and omits the fields that have their default. */
export function mergeStyles(...styles: readonly (Style | undefined)[]): Style | undefined {
  const entries = styles.flatMap((style) => Object.entries(style ?? {}));
  const isSet = (value: unknown): boolean => (Array.isArray(value) ? value.length > 0 : value !== undefined);
  const merged = [...new Map(entries.filter(([, value]) => isSet(value)))];
  const differing = merged.filter(([id, value]) => value !== false && value !== lookUp(DEFAULT_STYLE, id));
  return nonEmpty(Object.fromEntries(differing));
}

export function convertDefaults(panel: StyledPanel): Style {
  const { defaults, context, type } = panel;
  const properties = new Map(defaults.members().map((option) => [option.name, option]));
  for (const option of defaults.at('custom').members()) properties.set(`custom.${option.name}`, option);
  const style = convertProperties(properties, context);
  // One colour for all series would make them indistinguishable.
  if (defaults.at('color.mode').value === 'shades' && usesPalette(type)) delete style.colour;
  if (style.log && type === 'heatmap')
    defaults.at('custom.scaleDistribution').report('the logarithmic axis is left out');
  return applyColourMode(style, properties, panel);
}

function usesPalette(type: Panel['type']): boolean {
  return type === 'timeseries' || type === 'pie' || type === 'heatmap';
}

/** Grafana saves thresholds with every panel, and uses them only with their colour mode or as lines. */
function applyColourMode(style: Style, properties: Properties, { type, defaults }: StyledPanel): Style {
  const colour = properties.get('color');
  const own = properties.get('thresholds');
  if (!colour && !own && !style.thresholdLines) return style;
  const mode = (colour ?? defaults.at('color')).at('mode').value;
  const thresholds = convertThresholds(own ?? defaults.at('thresholds'));
  const steps = thresholds.thresholds ?? [];
  if (!usesPalette(type)) {
    // One override may set the thresholds of a field, and another its colour mode.
    const applies = (colour?.at('mode').value ?? 'thresholds') === 'thresholds';
    const inherits = (defaults.at('color.mode').value ?? 'thresholds') === 'thresholds';
    if (applies && inherits && !own) return style;
    if (!applies) own?.deactivate();
    return { ...style, ...(applies ? thresholds : { thresholds: [], relative: undefined }) };
  }
  const coloured = { ...style, thresholds: undefined, relative: undefined };
  if (mode === 'thresholds' && steps.length === 1) coloured.colour = steps[0]?.colour;
  if (mode === 'thresholds' && steps.length > 1)
    (colour ?? own)?.report('the series have the colours of the palette instead of the thresholds');
  const inheritsLines = (defaults.at('custom.thresholdsStyle.mode').value ?? 'off') !== 'off';
  if (style.thresholdLines ?? (inheritsLines && own)) return { ...coloured, ...thresholds };
  if (mode !== 'thresholds') own?.deactivate();
  return coloured;
}

export function convertOverride(override: Option, panel: StyledPanel): Override[] {
  const properties = readProperties(override.at('properties'));
  const style = applyColourMode(convertProperties(properties, panel.context), properties, panel);
  for (const [id, option] of properties) {
    if (option.isSet) continue;
    if (id === 'unit') style.unit = 'none';
    if (NOT_REMOVABLE.includes(id) && panel.defaults.at(id).isSet)
      override.at('matcher.id').report(`an override cannot remove the panel's ${id}`);
  }
  const matcher = override.at('matcher');
  if (nonEmpty(style) === undefined && matcher.at('id').outcome === undefined) {
    matcher.deactivate();
    return [];
  }
  const match = convertMatcher(matcher);
  const subject = `the override ${texts([matcher.at('id').value, matcher.at('options').value]).join(' ')}`;
  if (match !== undefined) return [{ match, style }];
  if (style.unit || style.mappings || style.name) throw new Unsupported(`${subject} is not supported`);
  override.report(`${subject} is left out`);
  return [];
}

/** Names each value by its id, so that its path has the same form as in the panel's defaults. */
function readProperties(list: Option): Properties {
  const properties = new Map<string, Option>();
  list.name = '';
  for (const property of list.items()) {
    const value = property.at('value');
    value.name = property.at('id').text() ?? '';
    properties.get(value.name)?.deactivate();
    properties.set(value.name, value);
  }
  return properties;
}

function convertMatcher(matcher: Option): FieldMatch | undefined {
  const options = matcher.at('options');
  switch (matcher.at('id').text()) {
    case 'byName':
      return { names: options.texts() };
    case 'byNames':
      return {
        names: options.at('names').texts(),
        except: options.at('mode').choice({ exclude: true, include: null }),
      };
    case 'byFrameRefID':
      return { query: options.text() };
    case 'byType': {
      const type = options.choice({ time: 'time', number: 'number', string: 'text' });
      return type && { type };
    }
    case 'byRegexp': {
      const pattern = patternOf(options.text() ?? '');
      return patternError(pattern) === undefined ? { pattern } : undefined;
    }
    case 'byValue':
      return convertValueMatcher(options);
    default:
      return undefined;
  }
}

function convertValueMatcher(options: Option): FieldMatch | undefined {
  const only = options.at('reducer').choice({ allIsZero: 'zero', allIsNull: 'missing' });
  if (only !== undefined) {
    options.deactivate('op', 'value');
    return { only };
  }
  const reducer = options.at('reducer').read(findReducer);
  const operator = options.at('op').choice(COMPARISONS);
  const value = options.at('value').number();
  return reducer && operator && value !== undefined ? { reduced: { reducer, operator, value } } : undefined;
}
