import { expect, test } from 'vitest';
import { inferUnit, unitOfTemplates } from './query-unit.ts';

test.each([
  ['topk(3, program_resident_bytes{user="a"} offset 1m)', 'bytes'],
  ['sum by (instance) (rate(disk_written_bytes_total[1m]))', 'bytes-per-second'],
  ['increase(disk_written_bytes_total[1h])', 'bytes'],
  ['1 - avg(rate(cpu_seconds_total{mode="idle"}[1m]))', 'percent'],
  ['(size_bytes - free_bytes) / size_bytes', 'percent'],
  ['rate(errors_total[5m]) / rate(requests_total[5m])', 'percent'],
  ['histogram_quantile(0.9, sum by (le) (rate(request_seconds_bucket[5m])))', 'seconds'],
  ['histogram_quantile(0.9, sum by (zone_bytes) (rate(request_seconds[5m])))', 'seconds'],
  ['histogram_avg(rate(response_bytes[5m]))', 'bytes'],
  ['histogram_count(rate(request_seconds[5m]))', undefined],
  ['time() - backup_timestamp_seconds', 'seconds'],
  ['rate(request_seconds_sum[5m]) / rate(request_seconds_count[5m])', undefined],
  ['free_bytes / 1024', undefined],
  ['count(free_bytes)', undefined],
  ['free_bytes > bool 1', undefined],
  ['response_time_seconds', undefined],
  ['sum(', undefined],
])('the unit of %s is %s', (query, unit) => {
  expect(inferUnit(query)).toBe(unit);
});

test.each([
  ['{{ $value | humanize1024 }}B/s', 'bytes-per-second'],
  ['{{ humanizeDuration $value }}', 'seconds'],
  ['{{ $labels.size | humanize1024 }} at {{ $value | humanizePercentage }}', 'percent'],
  ['{{ with query "x" }}{{ . | first | value | humanize1024 }}{{ end }} {{ $value }}', undefined],
])('%s prints the value in %s', (template, unit) => {
  expect(unitOfTemplates([template])).toBe(unit);
});
