/**
 * The configuration that makes other programs send their series to ringwatch. `brokerUrl` is the HTTP address
 * of a broker, such as `http://127.0.0.1:7101`.
 */

/** A section of `prometheus.yml`. */
export function prometheusSnippet(brokerUrl: string): string {
  return `remote_write:\n  - url: ${brokerUrl}/api/v1/write`;
}

/** A shell command. Without `forcePromProto`, vmagent first tries a protocol of its own. */
export function vmagentSnippet(brokerUrl: string): string {
  return [
    'vmagent -promscrape.config=prometheus.yml -remoteWrite.forcePromProto \\',
    `  -remoteWrite.url='${brokerUrl}/api/v1/write'`,
  ].join('\n');
}

/** The environment of a process that uses an OpenTelemetry SDK. */
export function openTelemetrySnippet(brokerUrl: string): string {
  return [
    'export OTEL_METRICS_EXPORTER=otlp',
    'export OTEL_EXPORTER_OTLP_METRICS_PROTOCOL=http/protobuf',
    `export OTEL_EXPORTER_OTLP_METRICS_ENDPOINT='${brokerUrl}/otlp/v1/metrics'`,
  ].join('\n');
}

/** A shell command. The agent uses the broker's gRPC address, as `host:port`. */
export function scrapeSnippet(brokerGrpc: string, targetUrl = 'http://127.0.0.1:9100/metrics'): string {
  return `npx ringwatch agent --brokers '${brokerGrpc}' \\\n  --scrape ${targetUrl}`;
}
