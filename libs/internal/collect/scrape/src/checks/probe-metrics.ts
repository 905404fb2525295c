/** Writes the result of a check as blackbox exporter's metrics, so that it takes the path of a scrape. */
import { formatSeriesKey, type Labels } from '@ringwatch/metrics';
import type { Exposition } from '../parse-response.ts';
import type { Observation, TlsObservation } from './observation.ts';

export interface CheckResult {
  readonly isHttp: boolean;
  readonly observation: Observation;
  readonly durationMs: number;
  /** Undefined if the check has passed. */
  readonly cause: string | undefined;
}

const HELP = {
  probe_success: '1 if the check passed',
  probe_failure_info: 'The cause of a failed check',
  probe_duration_seconds: 'Duration of the whole check',
  probe_dns_lookup_time_seconds: 'Duration of the first name lookup',
  probe_ip_protocol: 'IP version of the first connection, or 0 if the name has no address',
  probe_failed_due_to_regex: '1 if the response lacks the expected text',
  probe_http_status_code: 'Status of the final response, or 0 without a response',
  probe_http_version: 'HTTP version of the final response',
  probe_http_ssl: '1 if the final response arrived over TLS',
  probe_http_redirects: 'Responses that were redirects',
  probe_http_content_length: 'Content-Length of the final response, or -1 if it has none',
  probe_http_uncompressed_body_length: 'Bytes in the body of the final response',
  probe_http_last_modified_timestamp_seconds: 'Last-Modified of the final response, as Unix time',
  probe_http_duration_seconds: 'Duration of each phase, for all requests together',
  probe_ssl_earliest_cert_expiry: 'Unix time at which the first certificate of any server on the way expires',
  probe_ssl_last_chain_expiry_timestamp_seconds: 'Unix time at which the first verified chain expires',
  probe_ssl_last_chain_info: "The identity of the server's certificate",
  probe_tls_version_info: 'The negotiated TLS version',
  probe_tls_cipher_info: 'The negotiated cipher suite',
};

type Gauge = readonly [name: keyof typeof HELP, value: number | undefined, labels?: Labels];

export function formatProbeMetrics(result: CheckResult): Exposition {
  const lines: string[] = [];
  let family = '';
  for (const [name, value, labels = {}] of listGauges(result)) {
    if (value === undefined) continue;
    if (name !== family) lines.push(`# HELP ${name} ${HELP[name]}\n# TYPE ${name} gauge\n`);
    family = name;
    lines.push(`${formatSeriesKey(name, labels)} ${value}\n`);
  }
  return { body: Buffer.from(lines.join('')), format: 'text' };
}

function* listGauges({ isHttp, observation, durationMs, cause }: CheckResult): Generator<Gauge> {
  yield ['probe_success', Number(cause === undefined)];
  if (cause !== undefined) yield ['probe_failure_info', 1, { cause }];
  yield ['probe_duration_seconds', toSeconds(durationMs)];
  yield ['probe_dns_lookup_time_seconds', toSeconds(observation.firstLookup?.durationMs ?? 0)];
  yield ['probe_ip_protocol', observation.firstLookup?.ipVersion ?? 0];
  if (isHttp) yield* listHttpGauges(observation);
  yield* listExpiryGauges(observation.handshakes);
  if (observation.tls?.chainExpirySeconds !== undefined) yield* listTlsGauges(observation.tls, isHttp);
}

function* listHttpGauges(observation: Observation): Generator<Gauge> {
  const { response, tls, redirects, bodyBytes, phasesMs, lacksText } = observation;
  yield ['probe_failed_due_to_regex', Number(lacksText)];
  yield ['probe_http_status_code', response?.status ?? 0];
  yield ['probe_http_version', response?.version ?? 0];
  yield ['probe_http_ssl', Number(response !== undefined && tls !== undefined)];
  yield ['probe_http_redirects', redirects];
  yield ['probe_http_content_length', response?.contentLength ?? 0];
  yield ['probe_http_uncompressed_body_length', bodyBytes];
  yield ['probe_http_last_modified_timestamp_seconds', response?.lastModifiedSeconds];
  for (const [phase, phaseMs] of Object.entries(phasesMs))
    yield ['probe_http_duration_seconds', toSeconds(phaseMs), { phase }];
}

/** A server that is down may have the first expiry, and another server's expiry would resolve its alert. */
function* listExpiryGauges(handshakes: Observation['handshakes']): Generator<Gauge> {
  if (handshakes.length === 0 || !handshakes.every((tls) => tls !== undefined)) return;
  yield ['probe_ssl_earliest_cert_expiry', Math.min(...handshakes.map((tls) => tls.earliestExpirySeconds))];
  const expiries = handshakes.map((tls) => tls.chainExpirySeconds);
  if (expiries.every((seconds) => seconds !== undefined))
    yield ['probe_ssl_last_chain_expiry_timestamp_seconds', Math.min(...expiries)];
}

function* listTlsGauges(tls: TlsObservation, isHttp: boolean): Generator<Gauge> {
  yield ['probe_ssl_last_chain_info', 1, tls.leafLabels];
  yield ['probe_tls_version_info', 1, { version: tls.version }];
  if (isHttp) yield ['probe_tls_cipher_info', 1, { cipher: tls.cipher }];
}

/** Whole microseconds compress better than all digits. */
function toSeconds(durationMs: number): number {
  return Math.round(durationMs * 1_000) / 1_000_000;
}
