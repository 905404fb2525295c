/** The warnings of a selection, which are not gaps. */
import { formatLabels, type Series } from '@ringwatch/promql';

const SERIES_CHARS_MAX = 300;

/** Several series may cause a warning of the same kind. */
export type WarningSink = (kind: string, text: string) => void;

/** Returns a selector of the series, or the beginning of a long one. */
export function describeSeries({ labels }: Series): string {
  const text = formatLabels(labels);
  return text.length > SERIES_CHARS_MAX ? `${text.slice(0, SERIES_CHARS_MAX).toWellFormed()}…` : text;
}
