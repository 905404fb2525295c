/** Rules about the data and the targets that an agent loses. Each aggregates over a fixed set of labels. */
import { INSTANCE, latest, MINUTE, SECOND, type Definition } from './definition.ts';

const AGENT = `The agent on ${INSTANCE}`;
const SOURCE = '{{ $labels.source }}';

/** An instant selector, because an agent may report less often than once a minute. */
const hasProblem = (kind: string): string => `max by (job, instance) (agent_problem{kind="${kind}"}) > 0`;

/** The instant selector ends at a staleness marker, and the range ends soon after the agent restarts. */
const isPresent = (metric: string, ...labels: readonly string[]): string =>
  `max by (job, instance, ${labels.join(', ')}) (${metric} and ${latest(metric)}) > 0`;

export const AGENTS: readonly Definition[] = [
  {
    name: 'RingwatchDiscoveryFailing',
    expression: isPresent('agent_discovery_problems', 'source'),
    forMs: 90 * SECOND,
    severity: 'warning',
    summary: `${AGENT} cannot discover or use some targets of ${SOURCE}`,
    description:
      'New targets are not scraped and have no `up` series. `ringwatch targets` prints the cause. ' +
      'Correct the target file, the address or the credentials that it names.',
  },
  {
    name: 'RingwatchJobWithoutTargets',
    expression: isPresent('agent_discovery_empty', 'source'),
    forMs: 2 * MINUTE,
    severity: 'warning',
    summary: `${AGENT} has no targets for ${SOURCE}`,
    description:
      'Rules about the job cannot fire. Check its file patterns, service names, namespaces, Consul ' +
      'token and `relabel_configs`, or remove the job. Then send SIGHUP to an agent with a ' +
      'prometheus.yml.',
  },
  {
    name: 'RingwatchScrapeIncomplete',
    expression: isPresent('agent_scrape_incomplete_targets', 'source', 'reason'),
    forMs: MINUTE,
    severity: 'warning',
    summary: `${AGENT} skips data of ${SOURCE}: {{ $labels.reason }}`,
    description:
      "The agent's log names the target and a series. For `conflicting_values`, keep the labels that " +
      'distinguish the series, or drop it in `metric_relabel_configs`. For `line_too_long`, shorten the ' +
      "exporter's labels. For `metadata_limit`, expose at most 10,000 metric names.",
  },
  {
    name: 'RingwatchScrapeSettingIgnored',
    expression: isPresent('agent_scrape_setting_ignored', 'setting'),
    forMs: 0,
    severity: 'warning',
    summary: `${AGENT} ignores "{{ $labels.setting }}" in its Prometheus configuration`,
    description:
      'The data of this setting is not collected or forwarded. `ringwatch check-config` prints the line ' +
      'and the reason. Leave that task to Prometheus if it is needed, correct or remove the setting, ' +
      'and send SIGHUP to the agent.',
  },
  {
    name: 'RingwatchScrapeJobSkipped',
    expression: isPresent('agent_scrape_job_skipped', 'source'),
    forMs: 0,
    severity: 'warning',
    summary: `${AGENT} skips ${SOURCE}, which needs an unsupported feature`,
    description:
      'The targets of the job are not scraped and have no `up` series. `ringwatch check-config` prints the ' +
      'setting and an alternative. Use that, or leave the job to Prometheus and remove it from the file. ' +
      'Then send SIGHUP to the agent.',
  },
  {
    name: 'RingwatchAgentBufferUnwritable',
    expression: hasProblem('buffer_unwritable'),
    forMs: MINUTE,
    severity: 'warning',
    summary: `${AGENT} cannot write to its disk buffer`,
    description:
      "Scraped samples are lost, and reports do not survive an outage. The agent's /readyz names the " +
      'cause. Free space in its data directory, or correct the permissions.',
  },
  {
    name: 'RingwatchAgentDataDropped',
    expression: hasProblem('data_dropped'),
    forMs: 0,
    severity: 'warning',
    summary: `${AGENT} dropped reports or samples in the last 5 minutes`,
    description:
      'The history has a gap, because the buffer overflowed, expired or had a disk error. Raise ' +
      '--buffer-bytes-max (RINGWATCH_BUFFER_BYTES_MAX) and ' +
      '--buffer-age-max-ms (RINGWATCH_BUFFER_AGE_MAX_MS) to survive a longer outage, and check the disk.',
  },
  {
    name: 'RingwatchAgentDataRefused',
    expression: hasProblem('data_refused'),
    forMs: 0,
    severity: 'warning',
    summary: `${AGENT} had reports or samples refused in the last 5 minutes`,
    description:
      "The refused data may be lost, although its targets are up. The agent's log names the reason. Raise " +
      "that limit, correct the clock, widen the agent's host scope, or give it a unique " +
      '--host-id (RINGWATCH_HOST_ID). On a joined machine, append that flag to a current join command.',
  },
  {
    name: 'RingwatchAgentSamplesUnsent',
    expression: hasProblem('samples_unsent'),
    forMs: 5 * MINUTE,
    severity: 'warning',
    summary: `${AGENT} cannot deliver its scraped samples`,
    description:
      "The samples wait on disk until the buffer drops them. The check `samples` of the agent's /readyz " +
      'names the cause, such as a rate limit or a partition without a leader.',
  },
  {
    name: 'RingwatchAgentSeriesOmitted',
    expression: hasProblem('series_omitted'),
    forMs: 5 * MINUTE,
    severity: 'warning',
    summary: `${AGENT} omits series that exceed a limit`,
    description:
      "The checks `names` and `sources` of the agent's /readyz name the limit. Raise a limit of the " +
      'brokers, or report fewer series with --disable-source (RINGWATCH_DISABLE_SOURCE), ' +
      '--interface (RINGWATCH_INTERFACE) or smaller text files. For ' +
      'more than 64 file systems, scrape a node exporter and silence this alert.',
  },
  {
    name: 'RingwatchAgentSourceFailing',
    expression: hasProblem('source_failing'),
    forMs: 2 * MINUTE,
    severity: 'warning',
    summary: `${AGENT} cannot read a source of host metrics`,
    description:
      "The check `sources` of the agent's /readyz names the source. Correct the text file or " +
      '--host-root (RINGWATCH_HOST_ROOT), repair or unmount the file system, or turn the source off ' +
      'with --disable-source (RINGWATCH_DISABLE_SOURCE).',
  },
];
