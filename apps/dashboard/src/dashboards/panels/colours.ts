/** A document's colours were chosen for one background, so they are adjusted to the viewer's theme. */
import { COLOURS } from '@ringwatch/dashboards';
import { palette } from '../../theme.ts';

/** WCAG asks for 4.5. The margin covers the background of a hovered table row. */
const TEXT_CONTRAST = 5.2;
const MARK_CONTRAST = 1.9;

function channelsOf(hex: string): number[] {
  const digits = hex.length === 4 ? hex.replaceAll(/\w/g, '$&$&') : hex;
  return [1, 3, 5].map((at) => Number.parseInt(digits.slice(at, at + 2), 16) / 255);
}

function luminanceOf(channels: readonly number[]): number {
  const [red = 0, green = 0, blue = 0] = channels.map((c) =>
    c <= 0.04045 ? c / 12.92 : ((c + 0.055) / 1.055) ** 2.4,
  );
  return 0.2126 * red + 0.7152 * green + 0.0722 * blue;
}

function withContrast(colour: string, contrast: number): string {
  const { surface, theme } = palette.value;
  const ground = luminanceOf(channelsOf(surface));
  const opposite = theme === 'dark' ? 1 : 0;
  let channels = channelsOf(COLOURS.get(colour) ?? colour);
  for (let round = 0; round < 30; round++) {
    const ratio = (luminanceOf(channels) + 0.05) / (ground + 0.05);
    if (Math.max(ratio, 1 / ratio) >= contrast) break;
    channels = channels.map((channel) => channel + (opposite - channel) * 0.06);
  }
  return `#${channels
    .map((channel) =>
      Math.round(channel * 255)
        .toString(16)
        .padStart(2, '0'),
    )
    .join('')}`;
}

export function textColour(colour: string | undefined): string | undefined {
  return colour && withContrast(colour, TEXT_CONTRAST);
}

/** The colour of a line, bar or slice. Without a colour of its own, it gets the palette's at `index`. */
export function markColour(colour: string | undefined, index = 0): string {
  const { series } = palette.value;
  return colour === undefined
    ? (series[index % series.length] as string)
    : withContrast(colour, MARK_CONTRAST);
}

/** Returns black or white, whichever has the higher contrast with `ground`. That is at least 4.58. */
export function textColourOn(ground: string): string {
  const luminance = luminanceOf(channelsOf(ground)) + 0.05;
  return luminance / 0.05 >= 1.05 / luminance ? '#000000' : '#ffffff';
}

/** The CSS properties of a tile or a cell that `colour` fills. */
export function fillStyle(colour: string | undefined): { background?: string; color?: string } {
  if (colour === undefined) return {};
  const background = markColour(colour);
  return { background, color: textColourOn(background) };
}
