/** Fits the tiles of a stat panel into its area, so that no value needs scrolling. */
import type { Size } from '../../fleet/use-size.ts';

export interface TileGrid {
  readonly columns: number;
  /** A tile has space for a name above its value, for one line of text, or only for its colour. */
  readonly detail: 'full' | 'line' | 'colour';
}

/** The ratio of width to height that suits a name and a value. */
const ASPECT = 3;
/** The least sizes of a tile, in CSS pixels. */
const FULL: Size = { width: 48, height: 30 };
const LINE: Size = { width: 32, height: 14 };

export function fitTiles(count: number, area: Size): TileGrid {
  if (count <= 1) return { columns: 1, detail: 'full' };
  const grids = Array.from({ length: count }, (_, index) => {
    const columns = index + 1;
    return { columns, width: area.width / columns, height: area.height / Math.ceil(count / columns) };
  });
  const textHeight = ({ width, height }: Size): number => Math.min(width / ASPECT, height);
  const largest = grids.reduce((best, grid) => (textHeight(grid) > textHeight(best) ? grid : best));
  if (covers(largest, FULL)) return { columns: largest.columns, detail: 'full' };
  // The widest tiles leave the most space for a name beside the value.
  const widest = grids.find((grid) => covers(grid, LINE));
  return widest
    ? { columns: widest.columns, detail: 'line' }
    : { columns: largest.columns, detail: 'colour' };
}

function covers(tile: Size, least: Size): boolean {
  return tile.width >= least.width && tile.height >= least.height;
}
