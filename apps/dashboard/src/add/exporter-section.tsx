import type { JSX } from 'preact';
import { useState } from 'preact/hooks';
import { CheckedField } from '../format/checked-field.tsx';
import type { Setup } from './add-api.ts';
import { EXAMPLE_TARGET, refuseTargetAddress, refuseText, targetSnippet } from './file-snippets.ts';
import { NewTargets } from './new-targets.tsx';
import { Snippet } from './snippet.tsx';

export function ExporterSection({ setup: { launcher } }: { readonly setup: Setup }): JSX.Element {
  const [given, setGiven] = useState({ address: '', job: '' });
  const address = given.address.trim() || EXAMPLE_TARGET.address;
  const job = given.job.trim() || EXAMPLE_TARGET.job;
  const refusals = { address: refuseTargetAddress(address), job: refuseText(job) };
  const field = (name: keyof typeof given, title: string): JSX.Element => (
    <CheckedField
      title={title}
      placeholder={EXAMPLE_TARGET[name]}
      text={given[name]}
      refusal={refusals[name]}
      onChange={(text) => setGiven({ ...given, [name]: text })}
    />
  );
  const text = Object.values(refusals).some(Boolean) ? undefined : targetSnippet(address, job);
  return (
    <>
      <section class="card">
        <h2>Scrape an exporter</h2>
        <p>An agent can scrape any service that serves metrics in Prometheus' format.</p>
        <div class="toolbar add-fields">
          {field('address', 'Address or URL')}
          {field('job', 'Job')}
        </div>
        {launcher === null ? (
          <p>
            Append this to a file that an agent reads with <code>--scrape-file</code>. On Kubernetes, annotate
            the pod with <code>prometheus.io/scrape: "true"</code> instead.
          </p>
        ) : (
          <p>
            Append this to the targets file on the server. Its agent must reach the address, and needs no
            restart.
          </p>
        )}
        <Snippet title={launcher?.targetsFile ?? 'targets.yml'} text={text} />
      </section>
      <NewTargets noun="target" />
    </>
  );
}
