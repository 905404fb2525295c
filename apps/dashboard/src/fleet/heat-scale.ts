/**
 * Maps values to colours. Lightness is monotonic (rising in the dark theme, falling in the light theme), so
 * the order is readable with any colour vision and in print. Both ramps are blue, which leaves amber and red
 * for thresholds. The lowest value is closest to the background.
 */

type Rgb = readonly [number, number, number];

const ANCHORS: Readonly<Record<'light' | 'dark', readonly Rgb[]>> = {
  dark: [
    [27, 43, 70],
    [30, 72, 112],
    [32, 104, 148],
    [48, 138, 178],
    [98, 174, 204],
    [168, 212, 228],
  ],
  light: [
    [224, 236, 246],
    [175, 209, 231],
    [114, 178, 215],
    [56, 139, 191],
    [24, 95, 159],
    [10, 49, 107],
  ],
};

/** CSS colour of `ratio` (0 to 1, clamped). */
export function heatColour(theme: 'light' | 'dark', ratio: number): string {
  return swatchOf(theme, ratio).colour;
}

/** The text colour that can be read on `heatColour(theme, ratio)`. */
export function textOnHeat(theme: 'light' | 'dark', ratio: number): string {
  return swatchOf(theme, ratio).text;
}

const DARK_TEXT: Rgb = [0, 0, 0];
const LIGHT_TEXT: Rgb = [255, 255, 255];
/** More steps than the eye can distinguish. Each is computed once. */
const STEPS = 256;

interface Swatch {
  readonly colour: string;
  readonly text: string;
}

const swatches: Record<'light' | 'dark', Swatch[]> = { light: [], dark: [] };

function swatchOf(theme: 'light' | 'dark', ratio: number): Swatch {
  const step = Math.round(Math.min(1, Math.max(0, ratio)) * STEPS);
  return (swatches[theme][step] ??= mixed(heatRgb(theme, step / STEPS)));
}

function mixed(rgb: Rgb): Swatch {
  const dark = contrast(rgb, DARK_TEXT) > contrast(rgb, LIGHT_TEXT);
  return { colour: `rgb(${rgb.join(' ')})`, text: dark ? 'rgb(0 0 0)' : 'rgb(255 255 255)' };
}

function heatRgb(theme: 'light' | 'dark', ratio: number): Rgb {
  const anchors = ANCHORS[theme];
  const at = ratio * (anchors.length - 1);
  const from = Math.min(anchors.length - 2, Math.floor(at));
  const a = anchors[from] as Rgb;
  const b = anchors[from + 1] as Rgb;
  const mix = (i: 0 | 1 | 2): number => Math.round(a[i] + (b[i] - a[i]) * (at - from));
  return [mix(0), mix(1), mix(2)];
}

/** Contrast ratio of two colours (WCAG 2.2, relative luminance). */
export function contrast(a: Rgb, b: Rgb): number {
  const [high, low] = [luminance(a), luminance(b)].sort((x, y) => y - x) as [number, number];
  return (high + 0.05) / (low + 0.05);
}

function luminance(colour: Rgb): number {
  const [r, g, b] = colour.map((channel) => {
    const c = channel / 255;
    return c <= 0.03928 ? c / 12.92 : ((c + 0.055) / 1.055) ** 2.4;
  }) as [number, number, number];
  return 0.2126 * r + 0.7152 * g + 0.0722 * b;
}
