import type { JSX } from 'preact';
import { useEffect, useState } from 'preact/hooks';
import { brokerAddresses, type BrokerAddresses } from '../live/rest.ts';
import { agentCommand, DEFAULT_BROKER, DEFAULT_BROKER_HTTP, reportCommand } from './first-report.ts';
import { RingMark } from './ring-mark.tsx';
import { openTelemetrySnippet, prometheusSnippet, scrapeSnippet, vmagentSnippet } from './sender-snippets.ts';

/** Shown while there are no hosts. It explains how to send the first report or sample. */
export function EmptyFleet(): JSX.Element {
  const { grpc, http } = useBroker();
  const url = `http://${http ?? DEFAULT_BROKER_HTTP}`;
  return (
    <main class="page centred">
      <section class="card empty">
        <RingMark size={56} />
        <h1>No host reports yet</h1>
        <p>Start an agent on a host, and it appears here within a second.</p>
        <Snippet title="Start the agent from the folder of its bundle" text={agentCommand(grpc)} />
        <Snippet title="Or send a report yourself" text={reportCommand(http)} />
        <h2>Use Prometheus, OpenTelemetry or exporters</h2>
        <Snippet title="Prometheus: add this to prometheus.yml" text={prometheusSnippet(url)} />
        <Snippet title="vmagent" text={vmagentSnippet(url)} />
        <Snippet title="OpenTelemetry SDKs" text={openTelemetrySnippet(url)} />
        <Snippet title="Scrape an exporter with the agent" text={scrapeSnippet(grpc ?? DEFAULT_BROKER)} />
        <p class="muted">
          {grpc === undefined
            ? 'These are the default broker addresses, because the gateway did not report its broker.'
            : `This gateway uses the broker at ${grpc}. Other machines need an address that reaches it.`}
        </p>
        <p class="muted">This page updates automatically.</p>
      </section>
    </main>
  );
}

/** Returns the addresses of the broker that the gateway queries. */
function useBroker(): BrokerAddresses {
  const [broker, setBroker] = useState<BrokerAddresses>({ grpc: undefined, http: undefined });
  useEffect(() => {
    const abort = new AbortController();
    brokerAddresses(abort.signal).then(
      setBroker,
      () => undefined, // The page falls back to the default addresses and says so.
    );
    return () => abort.abort();
  }, []);
  return broker;
}

function Snippet({ title, text }: { title: string; text: string }): JSX.Element {
  return (
    <figure class="snippet">
      <figcaption>{title}</figcaption>
      <pre tabIndex={0}>{text}</pre>
    </figure>
  );
}
