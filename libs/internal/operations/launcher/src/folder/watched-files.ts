/** The files in the data folder through which targets and receivers are added without a restart. */
import { existsSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';

const TARGETS_TEMPLATE = `# Prometheus exporters to scrape, in Prometheus' file_sd format.
# A change takes effect within seconds.
#
# - targets: ['localhost:9100']
#   labels: { job: node }
#
# Web servers, TCP ports and certificates to check:
#
# - checks: ['https://example.com', 'tcp://localhost:5432']
`;

const RECEIVERS_TEMPLATE = `# The receivers of alerts: slack, email, pagerduty or webhook.
# A secret goes into a file of its own, here slack.url in this folder.
# A change takes effect within seconds, and "ringwatch alerts test" sends a message.
#
# built_in_inhibitions: true
# receivers:
#   - name: chat
#     type: slack
#     url_file: slack.url
`;

export function targetsFileIn(data: string): string {
  return join(data, 'targets.yml');
}

export function receiversFileIn(data: string): string {
  return join(data, 'receivers.yml');
}

/** A template has only comments, which configure nothing. */
export function createWatchedFiles(data: string): void {
  for (const [path, template] of [
    [targetsFileIn(data), TARGETS_TEMPLATE],
    [receiversFileIn(data), RECEIVERS_TEMPLATE],
  ] as const) {
    if (!existsSync(path)) writeFileSync(path, template);
  }
}
