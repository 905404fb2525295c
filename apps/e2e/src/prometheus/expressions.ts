/** The PromQL expressions of the differential test, over the data of seeded-fleet.ts. */

const lines = (text: string): string[] => text.trim().split(/\s*\n\s*/);
const each = (names: string, build: (name: string) => string | string[]): string[] =>
  names.trim().split(/\s+/).flatMap(build);

const SELECTORS = lines(String.raw`
  load1
  magnitude
  sparse
  queue_length
  build_info
  probe_success
  path_info{path="C:\\temp\nx"}
  path_info{path=~"C:.+x"}
  load1{instance="web-1"}
  load1{instance!="web-1",job="ringwatch"}
  load1{instance=~"web-1|db-1|unknown"}
  load1{instance=~"db-2\\.example\\.org"}
  load1{instance=~"(?i)WEB-[12]"}
  load1{instance!~"web.*"}
  load1{role=""}
  load1{role!="",zone=~"eu|"}
  load1{unknown=""}
  load1{node="nœud-1"}
  probe_success{role="target"}
  probe_success{exported_job="probe",exported_instance=~"10.*"}
  requests_total{code=~"5..",method!="POST"}
  cpu_seconds_total{mode="idle",cpu!="0",role="db"}
  {__name__=~"memory_.*",zone="us"}
  {__name__!="up",instance="edge"}
  {mode="user"}
  {"disk.used.percent"}
  {"température °C","pièce"=~".*β.*"}
  {"net.bytes_total","if.name"="eth0"}`);

const FUNCTIONS = [
  ...each('abs ceil floor round sgn exp sqrt ln log2 log10 deg rad', (name) => `${name}(temperature)`),
  ...each('sin cos tan asin acos atan sinh cosh tanh asinh acosh atanh', (name) => `${name}(ratio * 1.5)`),
  ...each('minute hour day_of_week day_of_month day_of_year days_in_month month year', (name) => [
    `${name}(event_time_seconds)`,
    `${name}()`,
  ]),
  ...each('rate irate increase resets', (name) => [
    `${name}(requests_total[5m])`,
    `${name}(cpu_seconds_total{cpu="0"}[1m])`,
    `${name}({"net.bytes_total"}[1h])`,
  ]),
  ...each('delta idelta deriv changes', (name) => [`${name}(temperature[3m])`, `${name}(sparse[10m])`]),
  ...each('avg min max sum count last present stddev stdvar', (name) => [
    `${name}_over_time(load1[45s])`,
    `${name}_over_time(magnitude[25m])`,
    `${name}_over_time(queue_length[7m])`,
  ]),
  ...each('0 0.5 0.99 1 -1 2 NaN', (quantile) => [
    `quantile_over_time(${quantile}, load1[10m])`,
    `quantile by (role) (${quantile}, temperature)`,
    `histogram_quantile(${quantile}, rate(latency_seconds_bucket[5m]))`,
  ]),
  ...lines(`
    rate(load1[5m])
    rate(requests_total[20s])
    changes(state[30m])
    predict_linear({"disk.used.percent"}[20m], 3600)
    predict_linear(memory_total_bytes[5m], -60)
    round(temperature, 0.25)
    round(memory_free_bytes, 1e6)
    clamp(temperature, -5, 5)
    clamp_min(ratio, 0)
    clamp_max(load1, scalar(load1{instance="web-2"}))
    timestamp(load1)
    timestamp(sparse offset 3m)
    timestamp(abs(load1))
    time() - timestamp(load1)
    time()
    pi()
    vector(time())
    scalar(load1{instance="web-2"})
    scalar(load1)
    absent(load1{instance="web-2"})
    absent(unknown{a="b",c=~"d"})
    absent(sum(queue_length))
    absent_over_time(load1{instance="web-1"}[2m])
    sort(load1)
    sort_desc(sum by (instance) (rate(cpu_seconds_total[5m])))
    label_replace(load1, "number", "$2 of $1", "instance", "(.*)-([0-9]).*")
    label_replace(load1, "role", "", "zone", "eu")
    label_replace(load1, "__name__", "load_$name", "role", "(?P<name>.+)")
    label_join(load1, "place", "/", "zone", "unknown", "role")
    label_join({"température °C"}, "où", "→", "pièce", "instance")
    histogram_quantile(0.9, sum by (le, role) (increase(latency_seconds_bucket[10m])))
    histogram_quantile(0.5, latency_seconds_bucket)
    histogram_quantile(0.5, latency_seconds_bucket{le!="+Inf"})
    histogram_fraction(0.1, 0.7, rate(latency_seconds_bucket[5m]))
    histogram_fraction(0.1, +Inf, sum by (le) (latency_seconds_bucket))
    rate(latency_seconds_sum[5m]) / rate(latency_seconds_count[5m])`),
];

const AGGREGATIONS = [
  ...each('sum avg min max count group stddev stdvar', (name) => [
    `${name}(temperature)`,
    `${name} by (role, mode) (rate(cpu_seconds_total[2m]))`,
    `${name} without (instance, node) (sqrt(ratio))`,
  ]),
  ...each('topk bottomk', (name) => [
    `${name}(2, load1)`,
    `${name} by (zone) (1, avg_over_time(load1[10m]))`,
    `${name}(100, sparse)`,
    `${name}(scalar(state{instance="db-1"} or on () vector(1)), ratio)`,
  ]),
  ...lines(`
    count_values("value", state)
    count_values by (role) ("größe", memory_total_bytes)
    count_values without (instance) ("value", round(ratio, 0.5))
    count by (__name__) ({job="ringwatch",__name__!="up"})
    sum by ("if.name") (rate({"net.bytes_total"}[5m]))
    sum by (unknown) (load1)
    sum(magnitude)
    max(sum by (role) (load1)) - min(avg by (zone) (load1))`),
];

const OPERATORS = [
  ...each('+ - * / % ^ atan2', (operator) => [
    `temperature ${operator} state`,
    `2.5 ${operator} ratio`,
    `time() ${operator} 7`,
  ]),
  ...each('== != > < >= <=', (operator) => [
    `state ${operator} 1`,
    `1 ${operator} bool state`,
    `round(load1) ${operator} state`,
  ]),
  ...each('and or unless', (operator) => [
    `load1 ${operator} sparse`,
    `queue_length ${operator} on (role) (load1 > 3)`,
    `requests_total ${operator} ignoring (code, method) (state == 1)`,
  ]),
  ...lines(`
    -load1
    -2 ^ 2 + 3 * 4 % 5 - 0x10 / 1e1
    2 ^ 3 ^ 2 > bool 1h
    1 - memory_free_bytes / memory_total_bytes
    load1 / 0 * ratio
    magnitude * 1e300 * magnitude
    load1 > 1 < 3 or vector(0)
    load1 + on (instance) temperature
    requests_total{code="500"} / ignoring (code) requests_total{code="200"}
    requests_total / on (instance) group_left sum by (instance) (requests_total)
    load1 * on (instance) group_left (version) build_info{version="1.10.0"}
    load1 < ignoring (cpu, mode) group_right cpu_seconds_total
    sum by (role) (load1) / on (role) group_right load1
    load1 - on () group_left avg(load1)
    load1 > bool on (instance) group_left (mount) {"disk.used.percent"} / 20`),
];

const SUBQUERIES = lines(`
  max_over_time(rate(requests_total[1m])[10m:30s])
  avg_over_time(load1[5m:])
  count_over_time(sparse[20m:47s])
  sum_over_time(sum by (role) (load1)[7m:1m] offset 3m)
  rate(sum(requests_total)[10m:15s])
  deriv(temperature[10m:1m])
  min_over_time(max_over_time(load1[2m:20s])[15m:3m])
  last_over_time(timestamp(load1)[3m:7s])
  quantile_over_time(0.9, (load1 > 1)[30m:1m])
  sum_over_time(vector(time())[5m:1m])
  load1 offset 10m
  load1 offset -90s
  load1 - load1 offset 1h
  rate(requests_total[5m] offset 17m30s)
  increase(requests_total[300] offset 60)
  load1 @ start()
  load1 @ end() offset 20m
  load1 and topk(2, avg_over_time(load1[30m] @ end()))`);

/** Expressions that are valid in instant and range queries. `at` is a time within the data, in seconds. */
export function expressionsAt(at: number): string[] {
  const pinned = lines(`
    load1 @ ${at}
    timestamp(load1 @ ${at}.5)
    rate(requests_total[5m] @ ${at} offset 5m)
    load1 / load1 @ ${at}
    max_over_time(load1[10m:1m] @ ${at})
    sum_over_time((load1 @ ${at})[5m:1m])
    predict_linear(temperature[10m] @ ${at}, 60)`);
  return [...SELECTORS, ...FUNCTIONS, ...AGGREGATIONS, ...OPERATORS, ...SUBQUERIES, ...pinned];
}

/** Their result is a range vector or a string. The first two return every stored sample. */
export const INSTANT_ONLY = lines(String.raw`
  {__name__=~"[a-l].*"}[3h]
  {__name__=~"[^a-l].*",__name__!="up"}[3h]
  load1[1m]
  load1{instance="web-1"}[15s] offset 15s
  sum by (role) (load1)[10m:90s]
  "text \u00e9\n"`);

/** Both servers must return an empty result. */
export const EMPTY = lines(`
  unknown
  load1{instance="unknown"}
  load1{job="other"}
  sum(rate(unknown[5m]))
  load1 offset 1d
  load1 + requests_total
  clamp(load1, 2, 1)
  topk(0, load1)
  histogram_quantile(0.5, load1)
  histogram_count(load1)
  histogram_sum(load1)
  histogram_avg(load1)
  histogram_stddev(load1)
  histogram_stdvar(load1)`);

/** Both servers must reject these, when parsing or when evaluating. */
export const INVALID = lines(String.raw`
  sum(
  load1{
  load1{role="web}
  load1{role=~"("}
  load1{role=~"(?=a)"}
  {role=~".*"}
  {}
  load1{__name__="load1"}
  load1[5]m
  load1[0s]
  load1[5m][5m]
  load1 offset 1m offset 1m
  sum(load1) offset 1m
  load1 @ Inf
  rate(load1)
  abs(load1[5m])
  abs()
  unknown(load1)
  holt_winters(load1[5m], 0.5, 0.5)
  limitk(1, load1)
  topk(load1)
  sum by (role) (load1) by (zone)
  1 > 2
  1 and load1
  load1 + bool load1
  load1 and on (role) group_left load1
  load1 + on (role) group_left (role) load1
  "a" + 1
  load1 + on (role) load1
  requests_total + on (instance) load1
  load1 * on (role) group_left load1
  abs({__name__=~"load1|ratio"})
  sum_over_time({__name__=~"load1|ratio"}[5m])
  label_replace(sum by (instance) (load1), "instance", "", "instance", ".*")
  label_replace(load1, "a", "b", "role", "(")
  count_values("", load1)
  topk(NaN, load1)`);
