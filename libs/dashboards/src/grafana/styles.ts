/** Converts a panel's `fieldConfig`: units, thresholds, value mappings, drawing styles and overrides. */
import { patternError } from '../pattern.ts';
import type { FieldMatch, Mapping, Panel, Style } from '../schema.ts';
import { COLOURS } from '../vocabulary.ts';
import {
  at,
  flag,
  integer,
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
  type Note,
} from './json.ts';

export type Override = NonNullable<Panel['overrides']>[number];

/** ringwatch's theme decides these properties. */
const COSMETIC = [
  /^(description|fieldMinMax|unitScale|filterable)$/,
  /^custom\.(align|filterable|inspect|minWidth|width|wrap)/,
  /^custom\.(axis|bar|gradient|insertNulls|lineWidth|point|show|spanNulls)/,
];

export function convertColour(value: unknown): string | undefined {
  const given = text(value)?.toLowerCase() ?? '';
  const hue = given.replace(/^(semi-dark|super-light|dark|light)-/, '').replace('gray', 'grey');
  if (COLOURS.has(hue)) return hue;
  if (/^#[0-9a-f]{6}/.test(given)) return given.slice(0, 7);
  if (/^#[0-9a-f]{3}$/.test(given)) return given.replaceAll(/\w/g, '$&$&');
  const channels = /^rgba?\((\d+), *(\d+), *(\d+)/.exec(given)?.slice(1);
  return (
    channels &&
    `#${channels.map((each) => Math.min(255, Number(each)).toString(16).padStart(2, '0')).join('')}`
  );
}

function convertName(value: unknown): string | undefined {
  return text(value)
    ?.replaceAll(/\$\{__field\.labels\.(\w+)\}/g, '{{$1}}')
    .replaceAll(/\$\{__(field\.(name|displayName)|series\.name)\}/g, '{{__field}}');
}

function convertCell(value: unknown): Style {
  const mode = text(value) ?? '';
  if (mode.startsWith('color')) return { cell: 'colour' };
  return { cell: /gauge|basic/.test(mode) ? 'bar' : 'plain' };
}

export function convertMapping(mapping: Json): Mapping[] {
  const options = object(mapping.options);
  const resultOf = (result: unknown): Mapping => ({
    text: text(at(result, 'text')),
    colour: convertColour(at(result, 'color')),
  });
  const result = resultOf(options.result ?? mapping);
  switch (mapping.type) {
    case 'value':
      return Object.entries(options).map(([value, each]) => ({ value, ...resultOf(each) }));
    case 'range':
      return [{ from: number(options.from), to: number(options.to), ...result }];
    case 'regex':
      return [{ pattern: patternOf(text(options.pattern) ?? ''), ...result }];
    case 'special': {
      const match = text(options.match) ?? '';
      return [
        /null|nan/.test(match)
          ? { missing: true, ...result }
          : { value: match.replace('empty', ''), ...result },
      ];
    }
    default:
      // Before Grafana 8, the types were 1 for a value and 2 for a range.
      if (mapping.value === 'null' || mapping.from === 'null') return [{ missing: true, ...result }];
      if (mapping.type !== 2) return [{ value: text(mapping.value), ...result }];
      return [{ from: number(mapping.from), to: number(mapping.to), ...result }];
  }
}

const PROPERTIES: Readonly<Record<string, (value: unknown, note: Note) => Style>> = {
  displayName: (value) => ({ name: convertName(value) }),
  unit: (value) => ({ unit: text(value) ?? 'short' }),
  decimals: (value) => ({ decimals: integer(value, 0, 20) }),
  min: (value) => ({ min: number(value) }),
  max: (value) => ({ max: number(value) }),
  noValue: (value) => ({ noValue: text(value) }),
  mappings: (value) => ({ mappings: objects(value).flatMap(convertMapping) }),
  color: (value) => {
    const mode = text(at(value, 'mode'));
    return mode === 'fixed' || mode === 'shades' ? { colour: convertColour(at(value, 'fixedColor')) } : {};
  },
  thresholds: (value) => ({
    thresholds: objects(at(value, 'steps') ?? value).map((step, index) => ({
      from: index === 0 ? undefined : number(step.value),
      colour: convertColour(step.color),
    })),
    relative: at(value, 'mode') === 'percentage',
  }),
  links: (value, note) => {
    if (objects(value).length > 0) note('data links are left out');
    return {};
  },
  'custom.drawStyle': (value) => ({ draw: value === 'bars' || value === 'points' ? value : 'lines' }),
  'custom.lineInterpolation': (value) => (text(value)?.startsWith('step') ? { draw: 'steps' } : {}),
  'custom.fillOpacity': (value) => ({ fill: (number(value) ?? 0) > 0 }),
  'custom.lineStyle': (value) => ({ dashed: (at(value, 'fill') ?? 'solid') !== 'solid' }),
  'custom.stacking': (value) => {
    const mode = at(value, 'mode');
    const group = at(value, 'group');
    // Grafana migrates a graph's `stack: false` to the group `false`.
    if (group === false || (mode !== 'normal' && mode !== 'percent')) return { stack: 'none' };
    return { stack: mode, stackGroup: text(group) ?? 'A' };
  },
  'custom.transform': (value) => {
    if (value === 'constant') throw new Unsupported('the series transform "constant" is not supported');
    return { mirrored: value === 'negative-Y' };
  },
  'custom.axisPlacement': (value) => ({ rightAxis: value === 'right' }),
  'custom.thresholdsStyle': (value) => ({ thresholdLines: (at(value, 'mode') ?? 'off') !== 'off' }),
  'custom.scaleDistribution': (value, note) => {
    if (text(at(value, 'type'))?.includes('log')) note('the logarithmic axis is drawn as a linear axis');
    return {};
  },
  'custom.hideFrom': (value) => ({ hidden: at(value, 'viz') === true }),
  'custom.hideFrom.viz': (value) => ({ hidden: value === true }),
  'custom.hidden': (value) => ({ hidden: value === true }),
  'custom.displayMode': convertCell,
  'custom.cellOptions': (value) => convertCell(at(value, 'type')),
};

function convertProperties(properties: readonly (readonly [string, unknown])[], note: Note): Style {
  const style: Style = {};
  for (const [id, value] of properties) {
    const convert = lookUp(PROPERTIES, id);
    if (convert !== undefined) Object.assign(style, convert(value, note));
    else if (value && !COSMETIC.some((pattern) => pattern.test(id)))
      note(`the field option "${id}" is left out`);
  }
  return style;
}

const DEFAULT_STYLE: Readonly<Record<string, string>> = {
  draw: 'lines',
  stack: 'none',
  stackGroup: 'A',
  cell: 'plain',
  unit: 'short',
};

export function convertDefaults({ custom, ...standard }: Json, type: Panel['type'], note: Note): Style {
  const customEntries = Object.entries(object(custom)).map(([id, value]) => [`custom.${id}`, value] as const);
  const style = convertProperties([...Object.entries(standard), ...customEntries], note);
  // Grafana saves default thresholds with every panel, and uses them only with this colour mode or as lines.
  const colourMode = at(standard, 'color.mode') ?? 'thresholds';
  const usesThresholds =
    type === 'timeseries' ? style.thresholdLines : type !== 'pie' && colourMode === 'thresholds';
  if (!usesThresholds) delete style.thresholds;
  // One colour for all series would make them indistinguishable.
  if (at(standard, 'color.mode') === 'shades') delete style.colour;
  const entries = Object.entries(style).filter(([id, value]) =>
    Array.isArray(value)
      ? value.length > 0
      : value !== undefined && value !== false && value !== DEFAULT_STYLE[id],
  );
  return Object.fromEntries(entries);
}

function convertMatcher({ id, options }: Json): FieldMatch | undefined {
  switch (id) {
    case 'byName':
      return { names: texts(options) };
    case 'byNames':
      return { names: texts(at(options, 'names')), except: flag(at(options, 'mode') === 'exclude') };
    case 'byFrameRefID':
      return { query: text(options) };
    case 'byType':
      return { type: options === 'time' || options === 'number' ? options : 'text' };
    case 'byRegexp': {
      const pattern = patternOf(text(options) ?? '');
      return patternError(pattern) === undefined ? { pattern } : undefined;
    }
    default:
      return undefined;
  }
}

export function convertOverride({ matcher, properties }: Json, note: Note): Override[] {
  const style = nonEmpty(
    convertProperties(
      objects(properties).map(({ id, value }) => [text(id) ?? '', value]),
      note,
    ),
  );
  if (style === undefined) return [];
  const match = convertMatcher(object(matcher));
  if (match !== undefined) return [{ match, style }];
  const subject = `the override ${texts([at(matcher, 'id'), at(matcher, 'options')]).join(' ')}`;
  if (style.unit || style.mappings || style.name) throw new Unsupported(`${subject} is not supported`);
  note(`${subject} is left out`);
  return [];
}
