import { latest, MINUTE, PROCESS, worstOf, type Definition } from './definition.ts';

export const CONFIGURATION: readonly Definition[] = [
  {
    name: 'RingwatchCertificateExpiring',
    // A short-lived certificate is always within 14 days of its expiry, so its renewal must be due too.
    expression:
      `${latest('certificate_expiry_timestamp_seconds')} - time() < 14 * 86400 ` +
      `unless ${latest('certificate_renewal_due_timestamp_seconds')} > time()`,
    forMs: MINUTE,
    severity: 'warning',
    summary: `The certificate of ${PROCESS} expires in {{ $value | humanizeDuration }}`,
    description: 'Peers reject an expired certificate. Renew it; the process reloads it without a restart.',
  },
  {
    name: 'RingwatchConfigurationDrift',
    expression: 'sum by (job) (increase(ringwatch_config_drift_total[10m])) > 0',
    forMs: 0,
    severity: 'warning',
    summary: 'The Redis copy of the configuration was edited directly',
    description:
      'config-sync has reverted the edit, and lists it at /api/v1/status. Make changes through the ' +
      'configuration API.',
  },
  {
    name: 'RingwatchConfigurationInconsistent',
    expression: ['unreadable', 'held', 'orphans']
      .map((problem) => `${worstOf(`ringwatch_config_${problem}`)} > 0`)
      .join(' or '),
    forMs: 5 * MINUTE,
    severity: 'warning',
    summary: 'The configuration has unreadable, held or orphaned documents',
    description:
      "Processes may use outdated settings. config-sync's /api/v1/status names the documents. Rewrite or " +
      'delete them, or release the hold.',
  },
  {
    name: 'RingwatchConfigurationUnmerged',
    expression: `${worstOf('ringwatch_config_unmerged')} > 0`,
    forMs: MINUTE,
    severity: 'warning',
    summary: "Consul lacks documents of config-sync's embedded store",
    description:
      'Rules, settings or dashboards from before the change to Consul are not in force. `ringwatch config ' +
      'status` names the cause, and `ringwatch config merge` compares and merges the documents.',
  },
  {
    name: 'RingwatchAccessRulesStale',
    expression: `${latest('access_rules_age_seconds')} > 60`,
    forMs: MINUTE,
    severity: 'warning',
    summary: `The access rules of ${PROCESS} were last confirmed {{ $value | humanizeDuration }} ago`,
    description:
      'Revoked tokens keep working at this process, until --access-stale-max-ms refuses all tokens. Its ' +
      '/readyz names the cause. Correct the rules, or restore its access to Consul.',
  },
];
