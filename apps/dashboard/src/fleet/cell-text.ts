/** Shortens text to fit a cell. Widths are cached, because the same few strings recur every second. */
import { charactersOf } from '../shell/shown-name.ts';

const WIDTHS_MAX = 5_000;
const widths = new Map<string, number>();

type Measure = Pick<CanvasRenderingContext2D, 'font' | 'measureText'>;

/**
 * Elides the middle of `text` if needed, because names differ at both ends. Keeps at least two characters.
 */
export function shortened(context: Measure, text: string, width: number): string {
  const fits = (candidate: string): boolean => widthOf(context, candidate) <= width;
  if (fits(text)) return text;
  const characters = charactersOf(text);
  let kept = Math.min(
    characters.length - 1,
    Math.floor(characters.length * (width / widthOf(context, text))),
  );
  while (kept > 2 && !fits(around(characters, kept))) kept--;
  return around(characters, Math.max(kept, 2));
}

/** Returns the first of `texts` that fits, or else the last one, shortened. */
export function firstFitting(context: Measure, texts: readonly string[], width: number): string {
  return (
    texts.find((text) => widthOf(context, text) <= width) ?? shortened(context, texts.at(-1) ?? '', width)
  );
}

/** Returns the width that `text` leaves free in a line. */
export function widthBeside(context: Measure, text: string, width: number): number {
  return width - widthOf(context, text);
}

function around(characters: readonly string[], kept: number): string {
  const ofEnd = Math.floor(kept / 2);
  const end = characters.slice(characters.length - ofEnd).join('');
  return `${characters.slice(0, kept - ofEnd).join('')}…${end}`;
}

function widthOf(context: Measure, text: string): number {
  const key = `${context.font} ${text}`;
  const known = widths.get(key);
  if (known !== undefined) return known;
  if (widths.size >= WIDTHS_MAX) widths.clear();
  const { width } = context.measureText(text);
  widths.set(key, width);
  return width;
}
