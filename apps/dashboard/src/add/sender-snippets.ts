/**
 * The configuration that makes other programs send their series to ringwatch. `brokerUrl` is the HTTP address
 * of a broker, such as `http://127.0.0.1:7101`. An `https` URL adds the CA's file.
 */
import { quoteShell } from '@ringwatch/kernel/text';

/** The sender's files. Prometheus looks for them beside its configuration, and the others in their folder. */
export const CA_FILE = 'ringwatch-ca.pem';
export const TOKEN_FILE = 'ringwatch.token';

export function usesTls(brokerUrl: string): boolean {
  return brokerUrl.startsWith('https:');
}

/** Shell commands that create the sender's files. */
export function credentialsSnippet(sender: string, accessFile: string, authorityFile: string): string {
  return [
    `(umask 077 && npx ringwatch access token ${sender} --role sender \\`,
    `  --file ${quoteShell(accessFile)} > ${TOKEN_FILE})`,
    `cp ${quoteShell(authorityFile)} ${CA_FILE}`,
  ].join('\n');
}

/** A section of `prometheus.yml`. */
export function prometheusSnippet(brokerUrl: string, needsToken = false): string {
  const lines = ['remote_write:', `  - url: ${brokerUrl}/api/v1/write`];
  if (usesTls(brokerUrl)) lines.push(`    tls_config: { ca_file: ${CA_FILE} }`);
  if (needsToken) lines.push(`    authorization: { credentials_file: ${TOKEN_FILE} }`);
  return lines.join('\n');
}

/** A shell command. Without `forcePromProto`, vmagent first tries a protocol of its own. */
export function vmagentSnippet(brokerUrl: string, needsToken = false): string {
  const parts = [
    'vmagent -promscrape.config=prometheus.yml -remoteWrite.forcePromProto',
    `-remoteWrite.url='${brokerUrl}/api/v1/write'`,
  ];
  if (usesTls(brokerUrl)) parts.push(`-remoteWrite.tlsCAFile=${CA_FILE}`);
  if (needsToken) parts.push(`-remoteWrite.bearerTokenFile=${TOKEN_FILE}`);
  return parts.join(' \\\n  ');
}

/** The environment of a process that uses an OpenTelemetry SDK. The values of headers are URL-encoded. */
export function openTelemetrySnippet(brokerUrl: string, needsToken = false): string {
  const variables = [
    'OTEL_METRICS_EXPORTER=otlp',
    'OTEL_EXPORTER_OTLP_METRICS_PROTOCOL=http/protobuf',
    `OTEL_EXPORTER_OTLP_METRICS_ENDPOINT='${brokerUrl}/otlp/v1/metrics'`,
  ];
  if (usesTls(brokerUrl)) variables.push(`OTEL_EXPORTER_OTLP_METRICS_CERTIFICATE="$PWD/${CA_FILE}"`);
  if (needsToken)
    variables.push(`OTEL_EXPORTER_OTLP_METRICS_HEADERS="authorization=Bearer%20$(cat ${TOKEN_FILE})"`);
  return variables.map((variable) => `export ${variable}`).join('\n');
}
