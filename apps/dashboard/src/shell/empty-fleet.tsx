import type { JSX } from 'preact';
import { useEffect, useState } from 'preact/hooks';
import { brokerAddresses, type BrokerAddresses } from '../live/rest.ts';
import { agentCommand, reportCommand } from './first-report.ts';
import { RingMark } from './ring-mark.tsx';

/** Shown when no host has reported yet. It explains how to send the first report. */
export function EmptyFleet(): JSX.Element {
  const { grpc, http } = useBroker();
  return (
    <main class="page centred">
      <section class="card empty">
        <RingMark size={56} />
        <h1>No host reports yet</h1>
        <p>Start an agent on a host, and it appears here within a second.</p>
        <Snippet title="Start the agent from the folder of its bundle" text={agentCommand(grpc)} />
        <Snippet title="Or send a report yourself" text={reportCommand(http)} />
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
