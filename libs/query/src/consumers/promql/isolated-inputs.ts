/** Applies the isolation of a built-in rule to the series of one selector. */
import type { InputFilter } from '@ringwatch/alerting/internal';
import type { Matcher } from '@ringwatch/promql';
import { SYSTEM_JOB } from '@ringwatch/samples/internal';
import type { Selected } from '../../select/select.ts';
import type { QueryContext } from '../../sources/query-context.ts';
import { copiedSeries, seriesOf } from '../../sources/windows/host-series.ts';
import type { HostSeries } from '../../sources/windows/scan-tables.ts';

/** Among reports, only self-reports match: a sender's own `job` becomes `exported_job`. */
export const SELF_REPORTS: Matcher = { name: 'job', type: '=', value: SYSTEM_JOB };

/** The omitted series do not count towards the query's limit. */
export function filterInputs(selected: Selected, filter: InputFilter, context: QueryContext): HostSeries[] {
  return toHostSeries(selected).map((entry) => {
    const { host, isImported } = entry;
    const series = entry.series.filter(({ labels }) => filter.admits(host.hostId, labels));
    if (series.length === entry.series.length) return entry;
    context.countSeries(series.length - entry.series.length);
    return { host, isImported, series };
  });
}

/** PromQL does not read the stored keys. */
function toHostSeries(selected: Selected): readonly HostSeries[] {
  if (!('host' in selected)) return selected;
  const all = 'table' in selected ? copiedSeries(selected) : [...seriesOf(selected)];
  return [{ host: selected.host, isImported: false, series: all.map((series) => ({ ...series, key: '' })) }];
}
