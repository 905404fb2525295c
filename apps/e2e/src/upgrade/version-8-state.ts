/** Reads the state of cluster version 8 from a gateway, in the same way for the writer and for the tests. */
import type { ApiRule } from '../alerts/alert-history.ts';
import { request } from '../json-request.ts';
import { DASHBOARD_KEY, FILE_RULE } from './version-8-documents.ts';

export interface FileRule {
  readonly file: string;
  readonly health: string;
  /** Without their values, which change without a log entry. */
  readonly alerts: ApiRule['alerts'];
}

export async function readFileRule(gateway: string): Promise<FileRule | undefined> {
  const response = await request(`${gateway}/prometheus/api/v1/rules`);
  const { groups } = (response as { data: { groups: { file: string; rules: ApiRule[] }[] } }).data;
  for (const { file, rules } of groups) {
    const rule = rules.find(({ name }) => name === FILE_RULE);
    if (rule === undefined) continue;
    const alerts = rule.alerts.map(({ labels, annotations, state, activeAt }) => {
      return { labels, annotations, state, activeAt };
    });
    return { file, health: rule.health, alerts };
  }
  return undefined;
}

export async function readSilences(gateway: string): Promise<readonly object[]> {
  const { silences } = (await request(`${gateway}/api/v1/silences`)) as { silences: object[] };
  return silences;
}

export async function readDashboard(gateway: string): Promise<unknown> {
  const { value } = (await request(`${gateway}/api/v1/dashboards/${DASHBOARD_KEY}`)) as { value: unknown };
  return value;
}
