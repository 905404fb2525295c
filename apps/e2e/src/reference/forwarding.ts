/** The targets that Prometheus scrapes and forwards, and the progress of that forwarding. */
import { send } from '../prometheus/api-client.ts';
import { resultOf } from '../prometheus/compare-responses.ts';
import { FAULTY_HOSTS } from './faulty-exporters.ts';
import { ruleFiles } from './host-rules.ts';
import type { Plan } from './plan.ts';

export const TARGET_HOSTS = Array.from({ length: 30 }, (_, i) => `node-${i + 1}`);

/** The text of prometheus.yml. Each of `TARGET_HOSTS` is the same exporter under another `instance`. */
export function prometheusConfiguration(
  plan: Plan,
  exporterPort: number,
  faultyPort: number,
  receiverUrl: string,
): string {
  const targets = TARGET_HOSTS.map((host) => ({
    targets: [`127.0.0.1:${exporterPort}`],
    labels: { instance: `${host}:9100` },
  }));
  const faulty = FAULTY_HOSTS.map((host) => ({
    targets: [`127.0.0.1:${faultyPort}`],
    labels: { instance: `${host}:9100`, __metrics_path__: `/${host}` },
  }));
  return JSON.stringify({
    global: { scrape_interval: `${plan.scrapeSeconds}s`, evaluation_interval: '15s' },
    rule_files: ruleFiles(),
    scrape_configs: [{ job_name: 'node', static_configs: [...targets, ...faulty] }],
    remote_write: [
      {
        url: `${receiverUrl}/api/v1/write`,
        queue_config: { ...plan.queue, max_shards: 1 },
        // ringwatch evaluates the same rules itself.
        write_relabel_configs: [{ source_labels: ['__name__'], regex: 'ALERTS.*|.+:.+', action: 'drop' }],
      },
    ],
  });
}

/**
 * Returns the time in Unix milliseconds up to which both systems must have the same samples, or 0 if a
 * target is missing. One shard sends the samples in order, so a target's newest `up` proves that its earlier
 * scrapes were delivered.
 */
export async function forwardedUntilMs(api: string): Promise<number> {
  const series = resultOf(await send(api, { path: 'query', params: { query: 'timestamp(up{job="node"})' } }));
  if (series.length < TARGET_HOSTS.length + FAULTY_HOSTS.length) return 0;
  return Math.round(Math.min(...series.map(({ value }) => Number(value?.[1]))) * 1_000) - 1;
}
