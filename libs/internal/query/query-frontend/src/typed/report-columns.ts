/** Transposes the steps of one host, so that a response names each series once. Hot path. */
import { valueAt, type Report } from '@ringwatch/metrics';

/** Returns one value per report for each series key. An absent value is NaN, which JSON encodes as null. */
export function toColumns(reports: readonly Report[]): Record<string, number[]> {
  const byKey: Record<string, number[]> = Object.create(null);
  const columnOf = (key: string): number[] => (byKey[key] ??= reports.map(() => Number.NaN));
  let columns: number[][] = [];
  for (const [row, report] of reports.entries()) {
    if (report.schema.hash !== reports[row - 1]?.schema.hash) columns = report.schema.keys.map(columnOf);
    for (let i = 0; i < columns.length; i++) (columns[i] as number[])[row] = valueAt(report, i);
  }
  return byKey;
}
