/** The data and the rules of the benchmark `alerts`. */
import { readdirSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { parse } from 'yaml';
import { remoteWrite } from '../src/prometheus/remote-write.ts';
import { corpusFolder } from '../src/reference/host-rules.ts';
import { ExporterFleet } from './exporter-fleet.ts';
import { QueryData } from './query-data.ts';
import type { RuleServer } from './rule-servers.ts';

export const HISTORY_SECONDS = 600;

interface RuleGroup {
  readonly name: string;
  readonly interval?: string;
  readonly rules: readonly object[];
}

export interface RuleWorkload {
  readonly intervalSeconds: number;
  readonly groups: readonly RuleGroup[];
  /** Sends the data from `from` to `to`, in Unix seconds, to all servers. */
  send(servers: readonly RuleServer[], from: number, to: number): Promise<void>;
}

/** Each function returns a different expression for each `n` from 0 to 1. Few hosts match. */
const SHAPES: readonly ((n: number) => string)[] = [
  (n) => `load1 > ${8.5 + n}`,
  (n) => `memory_available_bytes / memory_total_bytes < ${0.1 + n / 10}`,
  (n) => `avg_over_time(load5[5m]) > ${8.5 + n}`,
  (n) => `avg by (instance) (rate(cpu_seconds_total{mode="iowait"}[5m])) > ${0.2 + n}`,
  (n) => `rate(request_seconds_sum[5m]) / rate(request_seconds_count[5m]) > ${0.5 + n}`,
];
const SUMMARY = '{{ $labels.instance }} is at {{ $value | humanize }}';
const HOST_RULES = 'rules/samber+awesome-prometheus-alerts/dist/rules/host-and-hardware/node-exporter.yml';
const KUBERNETES_RULES = 'rules/prometheus-operator+kube-prometheus/manifests';

/** Groups have five rules, so that Prometheus spreads them over the interval too. */
export function reportWorkload(hosts: number, ruleCount: number, aheadSeconds: number): RuleWorkload {
  const end = Math.ceil((Date.now() / 1_000 + aheadSeconds) / 60) * 60;
  const data = new QueryData({ hosts, hours: (HISTORY_SECONDS + aheadSeconds + 60) / 3_600, days: 0, end });
  const rules = Array.from({ length: ruleCount }, (_, i) => ({
    alert: `Rule${i}`,
    expr: SHAPES[i % SHAPES.length]?.(i / ruleCount),
    for: '30s',
    labels: { severity: 'warning' },
    annotations: { summary: SUMMARY },
  }));
  const groups = Array.from({ length: Math.ceil(ruleCount / SHAPES.length) }, (_, i) => ({
    name: `group${i}`,
    rules: rules.slice(i * SHAPES.length, (i + 1) * SHAPES.length),
  }));
  return {
    intervalSeconds: 15,
    groups,
    async send(servers, from, to) {
      const bodies = [...data.writeRequests(from, to)];
      const sendTo = async ({ system, url }: RuleServer): Promise<void> => {
        if (system !== undefined) await system.send(data.reports(hosts, from, to));
        else for (const body of bodies) await remoteWrite(url, body);
      };
      await Promise.all(servers.map(sendTo));
    },
  };
}

/** The published host and kube-prometheus rules, without their annotations, over node exporter targets. */
export async function publishedWorkload(targets: number, ruleCount?: number): Promise<RuleWorkload> {
  if (corpusFolder === undefined) throw new Error('cannot load the published rules: set ECOSYSTEM_DIR');
  const manifests = join(corpusFolder, KUBERNETES_RULES);
  const files = [
    join(corpusFolder, HOST_RULES),
    ...readdirSync(manifests).map((name) => join(manifests, name)),
  ];
  const groups = files.flatMap(readGroups);
  const fleet = await ExporterFleet.of(targets, 'node-exporter');
  return {
    intervalSeconds: 30,
    groups: ruleCount === undefined ? groups : repeatGroups(groups, ruleCount),
    async send(servers, from, to) {
      for (const body of fleet.writeRequests(from, to))
        await Promise.all(servers.map(({ url }) => remoteWrite(url, body)));
    },
  };
}

/** Each copy has its own names and parentheses, so that no two copies share a query or a series. */
function repeatGroups(groups: readonly RuleGroup[], ruleCount: number): RuleGroup[] {
  const repeated: RuleGroup[] = [];
  for (let left = ruleCount; left > 0;) {
    const copy = Math.floor(repeated.length / groups.length);
    const group = groups[repeated.length % groups.length] as RuleGroup;
    const rename = (name: string | undefined): string | undefined =>
      name && (copy === 0 ? name : `${name}_${copy}`);
    const rules = (group.rules as Record<string, string>[])
      .slice(0, left)
      .map(({ alert, record, expr, ...rest }) => ({
        ...rest,
        alert: rename(alert),
        record: rename(record),
        expr: `${'('.repeat(copy)}${expr}\n${')'.repeat(copy)}`,
      }));
    repeated.push({ ...group, name: `${group.name} ${copy}`, rules });
    left -= rules.length;
  }
  return repeated;
}

function readGroups(path: string): RuleGroup[] {
  const file = parse(readFileSync(path, 'utf8')) as { spec?: { groups: RuleGroup[] }; groups: RuleGroup[] };
  return (file.spec ?? file).groups.map((group) => ({
    ...group,
    rules: group.rules.map((rule) => ({ ...rule, annotations: undefined })),
  }));
}
