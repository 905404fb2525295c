/** Splits the samples of an entry into pages. A gateway forwards a page without splitting it again. */
import type { AppliedSeries } from '@ringwatch/contracts';
import { SAMPLE_PAGE_CHARS, seriesChars } from '@ringwatch/live';

/** A longer series is sliced, so that it fits a page. */
const SLICE_SAMPLES = 512;

export function samplePages(series: readonly AppliedSeries[]): AppliedSeries[][] {
  const pages: AppliedSeries[][] = [];
  let chars = Infinity;
  for (const slice of series.flatMap(sliceSeries)) {
    if (chars + seriesChars(slice) > SAMPLE_PAGE_CHARS) {
      pages.push([]);
      chars = 0;
    }
    pages.at(-1)?.push(slice);
    chars += seriesChars(slice);
  }
  return pages;
}

function sliceSeries(series: AppliedSeries): AppliedSeries[] {
  const { timestampsMs, values, stale } = series;
  if (values.length <= SLICE_SAMPLES) return [series];
  const slices: AppliedSeries[] = [];
  for (let from = 0; from < values.length; from += SLICE_SAMPLES) {
    const to = from + SLICE_SAMPLES;
    slices.push({
      ...series,
      timestampsMs: timestampsMs.slice(from, to),
      values: values.slice(from, to),
      stale: stale.filter((at) => at >= from && at < to).map((at) => at - from),
    });
  }
  return slices;
}
