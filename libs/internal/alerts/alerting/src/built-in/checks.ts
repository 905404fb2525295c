/**
 * The rules about the agent's checks. They also apply to the probes of a blackbox exporter. Their names do
 * not start with `Ringwatch`, because a failed check is no problem of ringwatch's own health.
 */
import { INSTANCE, MINUTE, type Definition } from './definition.ts';

const EXPIRING = 'CheckCertificateExpiring';
const EXPIRY_DAYS_MIN = 14;

const FAILING = 'probe_success == 0';
/** The verified chain has no needless certificate. Without one, blackbox exporter reports the year 1. */
const EXPIRY = 'probe_ssl_last_chain_expiry_timestamp_seconds > 0 or probe_ssl_earliest_cert_expiry';
const DAYS_LEFT = `((${EXPIRY}) - time()) / 86400`;
/**
 * No check reports an expiry while its server is down, and blackbox exporter reports none for an expired
 * certificate. The alert therefore sustains itself, with the value 0, while the check fails.
 */
const STILL_EXPIRING =
  '0 * max without (alertname, alertstate, severity) ' +
  `(ALERTS{alertname="${EXPIRING}", alertstate="firing"}) and ignoring (severity) ${FAILING}`;

/** The cause is not a label of the alert, because each change of the cause would then resolve the alert. */
const CAUSE =
  '{{ if $labels.host_name }}{{ with printf "probe_failure_info{host_name=%q, job=%q, instance=%q}" ' +
  '$labels.host_name $labels.job $labels.instance | query }}Cause: {{ . | first | label "cause" }}. ' +
  '{{ end }}{{ end }}';
const CHECKING_HOST = '{{ with $labels.host_name }} The host {{ . }} only runs the check.{{ end }}';
const TARGETS_ROW = '{{ $externalURL }}/targets?find={{ $labels.instance | urlquery }}';

export const CHECKS: readonly Definition[] = [
  {
    name: 'CheckFailing',
    expression: FAILING,
    forMs: MINUTE,
    severity: 'warning',
    summary: `The check of ${INSTANCE} fails`,
    description: `${CAUSE}Restore the service, or correct the check.${CHECKING_HOST}`,
    chartUrl: TARGETS_ROW,
    host: { firesWhileOffline: true },
  },
  {
    name: EXPIRING,
    expression: `(${DAYS_LEFT} or ignoring (severity) (${STILL_EXPIRING})) < ${EXPIRY_DAYS_MIN}`,
    forMs: 0,
    severity: 'warning',
    summary:
      `The certificate of ${INSTANCE} {{ if gt $value 0.0 }}expires in {{ printf "%.1f" $value }} days` +
      '{{ else if lt $value 0.0 }}has expired{{ else }}has expired or expires soon{{ end }}',
    description:
      'Renew the certificate, and reload the server. The certificate may be that of a CA in the chain, ' +
      `or of a site after a redirect.${CHECKING_HOST}`,
    chartUrl: TARGETS_ROW,
    host: { firesWhileOffline: true },
  },
];
