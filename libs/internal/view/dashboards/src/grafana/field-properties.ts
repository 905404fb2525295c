/** Converts the properties of a field, which a panel's defaults and its overrides share. */
import type { Style } from '../schema.ts';
import { convertColourMode, convertThresholds } from './colours.ts';
import type { Context } from './context.ts';
import { lookUp, text, Unsupported } from './json.ts';
import { convertLinks } from './links.ts';
import { convertMapping } from './mappings.ts';
import type { Option } from './option.ts';
import { readFieldName, readTemplate } from './references.ts';
import { readUnit } from './units.ts';

/** The properties by their ids, such as `custom.drawStyle`. */
export type Properties = ReadonlyMap<string, Option>;

const CELLS = {
  auto: 'plain',
  'color-text': 'colour',
  'color-background': 'background',
  'color-background-solid': 'background',
  gauge: 'bar',
  basic: 'bar',
  'gradient-gauge': 'bar',
  'lcd-gauge': 'bar',
} as const;
const THRESHOLD_LINES = {
  off: false,
  line: true,
  dashed: true,
  area: true,
  'line+area': true,
  'dashed+area': true,
};

const CONVERTERS: Readonly<Record<string, (option: Option, context: Context) => Style>> = {
  displayName: (option, context) => ({ name: readFieldName(option, context) }),
  unit: (option) => ({ unit: readUnit(option) }),
  decimals: (option) => ({ decimals: option.integer(0, 20) }),
  min: (option) => ({ min: option.number() }),
  max: (option) => ({ max: option.number() }),
  noValue: (option) => ({ noValue: option.text() }),
  mappings: (option) => ({ mappings: option.items().flatMap(convertMapping) }),
  color: convertColourMode,
  thresholds: convertThresholds,
  links: (option, context) => ({ links: convertLinks(option, context) }),
  'custom.drawStyle': (option) => ({
    draw: option.choice({ line: 'lines', bars: 'bars', points: 'points' }),
  }),
  'custom.fillOpacity': (option) => ({ fill: (option.number() ?? 0) > 0 }),
  'custom.lineStyle': (option) => ({
    dashed: option.at('fill').choice({ solid: false, dash: true, dot: true, square: true }),
  }),
  'custom.spanNulls': (option) => ({ gaps: option.choice({ true: 'connect', false: 'show', '-1': 'show' }) }),
  'custom.stacking': convertStacking,
  'custom.transform': (option) => {
    if (option.value === 'constant')
      throw new Unsupported('the series transform "constant" is not supported');
    return { mirrored: option.choice({ 'negative-Y': true }) ?? false };
  },
  'custom.axisPlacement': (option) => ({ rightAxis: option.choice({ right: true }) ?? false }),
  'custom.axisLabel': (option, context) => ({ axisLabel: readTemplate(option, context) }),
  'custom.axisSoftMin': (option) => ({ softMin: option.number() }),
  'custom.axisSoftMax': (option) => ({ softMax: option.number() }),
  'custom.axisCenteredZero': (option) => ({ centred: option.boolean() }),
  'custom.scaleDistribution': (option) => ({ log: option.at('type').choice({ linear: false, log: true }) }),
  'custom.thresholdsStyle': (option) => ({ thresholdLines: option.at('mode').choice(THRESHOLD_LINES) }),
  'custom.hideFrom': (option) => ({
    hidden: option.at('viz', 'graph').boolean(),
    unlisted: option.at('legend').boolean(),
  }),
  'custom.hideFrom.viz': (option) => ({ hidden: option.boolean() }),
  'custom.hidden': (option) => ({ hidden: option.boolean() }),
  'custom.displayMode': (option) => ({ cell: option.choice(CELLS) }),
  'custom.cellOptions': (option) => ({ cell: option.at('type').choice(CELLS) }),
};

export function convertProperties(properties: Properties, context: Context): Style {
  const style: Style = {};
  for (const [id, option] of properties) Object.assign(style, lookUp(CONVERTERS, id)?.(option, context));
  const hasSteps = properties.get('custom.lineInterpolation')?.choice({ stepBefore: true, stepAfter: true });
  if (hasSteps && (style.draw ?? 'lines') === 'lines') style.draw = 'steps';
  return style;
}

function convertStacking(stacking: Option): Style {
  const stack = stacking.at('mode').choice({ none: 'none', normal: 'normal', percent: 'percent' }) ?? 'none';
  // Grafana migrates a graph's `stack: false` to the group `false`.
  const group = stacking.at('group').read((value) => (typeof value === 'boolean' ? value : text(value)));
  if (stack === 'none') stacking.deactivate('group');
  return stack === 'none' || group === false ? { stack: 'none' } : { stack, stackGroup: text(group) ?? 'A' };
}
