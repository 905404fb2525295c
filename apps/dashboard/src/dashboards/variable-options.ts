/** Lists the options of a dashboard's variables. */
import { listingLimitOf, seriesText, type Variable } from '@ringwatch/dashboards';
import { callApi, isPartial, queryInstant } from '../chart/prometheus-api.ts';
import { withCounts } from '../histograms/histogram-counts.ts';
import type { TimeSpan } from '../route.ts';

export interface Listing {
  readonly options: readonly string[];
  readonly atMs: number;
  /** The gaps in the data from which the options were listed. */
  readonly gaps: readonly string[];
  /** True if a later request failed or lacked options. */
  readonly isOutdated: boolean;
}

interface Response {
  readonly data: readonly string[];
  readonly warnings?: readonly string[];
}

/** Keeps the last options of each variable, so that an outage changes no selection. */
export class OptionLister {
  readonly #last = new Map<string, { readonly request: string; readonly listing: Listing }>();

  /** @throws {Problem} if the request fails, and the same request has no earlier options. */
  async list(variable: Variable, span: TimeSpan, signal: AbortSignal): Promise<Listing> {
    const request = JSON.stringify([variable.type, variable.expr, variable.labelName]);
    const last = this.#last.get(variable.name);
    const kept = last?.request === request ? { ...last.listing, isOutdated: true } : undefined;
    try {
      const { data, warnings = [] } = await requestOptions(variable, span, signal);
      const gaps = warnings.filter(isPartial);
      if (kept && gaps.length > 0 && data.length < kept.options.length) return kept;
      const listing = { options: data, atMs: Date.now(), gaps, isOutdated: false };
      this.#last.set(variable.name, { request, listing });
      return listing;
    } catch (error) {
      if (kept === undefined) throw error;
      return kept;
    }
  }
}

async function requestOptions(
  variable: Variable,
  { start, end }: TimeSpan,
  signal: AbortSignal,
): Promise<Response> {
  const { type, expr = '', labelName = '' } = variable;
  const limit = listingLimitOf(variable) + 1;
  if (type === 'query') {
    const { series, warnings } = await queryInstant(expr, end, limit, signal);
    // Patterns of imported dashboards expect the value and the time after the labels.
    return {
      data: series
        .map(withCounts)
        .map(({ metric, values }) => `${seriesText(metric)} ${values[0]?.[1]} ${end * 1_000}`),
      warnings,
    };
  }
  const form = new URLSearchParams({ start: String(start), end: String(end), limit: String(limit) });
  if (expr !== '') form.set('match[]', expr);
  return callApi<Response>(
    type === 'label' ? `label/${encodeURIComponent(labelName)}/values` : 'labels',
    form,
    signal,
  );
}
