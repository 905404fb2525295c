/** Reads the section `alerting`. */
import { posix } from 'node:path';
import type { HttpSettings } from '../http-client.ts';
import { readHttp } from './read-http.ts';
import { readRule } from './read-job.ts';
import { readSources, type TargetSource } from './read-sources.ts';
import type { RelabelRule } from './relabel.ts';
import type { Section } from './section.ts';

/** One item of `alertmanagers`, as plain data. */
export interface AlertmanagerSet {
  readonly scheme: string;
  /** The path of the API. */
  readonly path: string;
  readonly http: HttpSettings;
  readonly timeoutMs: number;
  readonly sources: readonly TargetSource[];
  readonly targetRules: readonly RelabelRule[];
  /** The rules of the whole section, and then those of this item. */
  readonly alertRules: readonly RelabelRule[];
}

export const ALERTS_PATH = '/api/v2/alerts';
const TIMEOUT_MS = 10_000;

export function readAlerting(alerting: Section): AlertmanagerSet[] {
  const sharedRules = alerting.sections('alert_relabel_configs').map(readRule);
  return alerting.sections('alertmanagers').map((section) => {
    section.reject(['sigv4'], 'requests are not signed; use a signing proxy');
    section.choice('api_version', ['v2']);
    const http = readHttp(section);
    if (http.followsRedirects) section.ignore(['follow_redirects'], 'notifications follow no redirect');
    return {
      scheme: section.choice('scheme', ['http', 'https']),
      path: posix.join('/', section.text('path_prefix'), ALERTS_PATH),
      http,
      timeoutMs: section.durationMs('timeout', TIMEOUT_MS),
      sources: readSources(section),
      targetRules: section.sections('relabel_configs').map(readRule),
      alertRules: [...sharedRules, ...section.sections('alert_relabel_configs').map(readRule)],
    };
  });
}
