/** Converts colours, colour modes and thresholds. */
import type { Style } from '../schema.ts';
import { COLOURS } from '../vocabulary.ts';
import { text } from './json.ts';
import type { Option } from './option.ts';

/** These names stand for the theme's own colour. */
const NEUTRAL = ['text', 'transparent', 'white', 'black', 'panel-bg'];

/** An empty scale leaves the colour to the thresholds or to the page's palette. */
const SCALES: Readonly<Record<string, string[]>> = {
  thresholds: [],
  'palette-classic': [],
  'palette-classic-by-name': [],
  'palette-colorblind': [],
  'continuous-GrYlRd': ['green', 'yellow', 'red'],
  'continuous-RdYlGr': ['red', 'yellow', 'green'],
  'continuous-BlYlRd': ['blue', 'yellow', 'red'],
  'continuous-YlRd': ['yellow', 'red'],
  'continuous-BlPu': ['blue', 'purple'],
  'continuous-YlBl': ['yellow', 'blue'],
  'continuous-blues': ['grey', 'blue'],
  'continuous-reds': ['grey', 'red'],
  'continuous-greens': ['grey', 'green'],
  'continuous-purples': ['grey', 'purple'],
};

export function readColour(option: Option): string | undefined {
  return option.read(parseColour) ?? undefined;
}

/** Returns null for a neutral colour, and undefined for an unknown one. */
function parseColour(value: unknown): string | null | undefined {
  const given = text(value)?.toLowerCase() ?? '';
  if (NEUTRAL.includes(given) || /^(#\w{6}00|rgba\(.*, *0\))$/.test(given)) return null;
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

export function convertColourMode(colour: Option): Style {
  // Some generators write only the colour.
  if (typeof colour.value === 'string') return { colour: readColour(colour) };
  if (colour.at('mode').choice({ fixed: true, shades: true })) {
    const fixed = readColour(colour.at('fixedColor'));
    return fixed === undefined ? { colourScale: [] } : { colour: fixed };
  }
  colour.deactivate('fixedColor');
  return { colourScale: colour.at('mode').choice(SCALES) };
}

export function convertThresholds(option: Option): Style {
  const steps = [...option.items(), ...option.at('steps').items()];
  // The first step has no lower end.
  steps[0]?.deactivate('value');
  return {
    thresholds: steps.map((step, index) => ({
      from: index === 0 ? undefined : step.at('value').number(),
      colour: readColour(step.at('color')),
    })),
    relative: option.at('mode').choice({ percentage: true, absolute: false }) ?? false,
  };
}
