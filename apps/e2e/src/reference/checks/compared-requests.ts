/** The requests that the trial sends to both systems. Each has a result on any Linux machine. */
import type { ApiRequest } from '../../prometheus/api-client.ts';
import { TARGET_HOSTS } from '../forwarding.ts';

/** Leaves out the results of rules, which the systems evaluate at different times. */
const SCRAPED = 'job="node",__name__!~"ALERTS.*|.+:.+"';
/** Longer than the trial. */
const ALL_TIME = '[2h]';
const STEP_SECONDS = 5;

/** `job` leaves out the agent, whose series have node exporter's names only in ringwatch. */
const PANELS = [
  'up{job="node"}',
  'sum by (mode) (rate(node_cpu_seconds_total{job="node"}[1m]))',
  '1 - node_memory_MemAvailable_bytes{job="node"} / node_memory_MemTotal_bytes',
  'node_load1{job="node"} * on (instance) group_left (release) node_uname_info',
  'sum by (instance) (increase(node_network_receive_bytes_total{job="node"}[5m]))',
  'quantile(0.9, max_over_time(scrape_duration_seconds[10m]))',
];

/** Unix seconds. */
export interface Span {
  readonly start: number;
  readonly end: number;
}

/** Dashboard panels over the whole trial, and every raw sample of one target, which changes each round. */
export function roundRequests(round: number, { start, end }: Span): ApiRequest[] {
  return [
    ...PANELS.flatMap((query): ApiRequest[] => [
      { path: 'query', params: { query, time: end } },
      { path: 'query_range', params: { query, start, end, step: STEP_SECONDS } },
    ]),
    rawSamplesOf(TARGET_HOSTS[round % TARGET_HOSTS.length] as string, end),
    { path: 'query', params: { query: `count by (instance) ({${SCRAPED}})`, time: end } },
  ];
}

/** Every raw sample of every target. */
export function allSampleRequests({ end }: Span): ApiRequest[] {
  return TARGET_HOSTS.map((host) => rawSamplesOf(host, end));
}

function rawSamplesOf(host: string, time: number): ApiRequest {
  return { path: 'query', params: { query: `{${SCRAPED},instance="${host}:9100"}${ALL_TIME}`, time } };
}
