/** The page that adds a machine, a source of series or a receiver, and shows the first result. */
import type { JSX } from 'preact';
import { usePolled } from '../chart/use-polled.ts';
import { LoadState, permittedValue } from '../configuration/load-state.tsx';
import type { AddRoute } from '../route.ts';
import { ARRIVAL_POLL_MS, getSetup, type Setup } from './add-api.ts';
import { ADD_SUBJECTS, type AddSubject } from './add-subjects.ts';
import './add.css';
import { CheckSection } from './check-section.tsx';
import { ExporterSection } from './exporter-section.tsx';
import { MachineSection } from './machine-section.tsx';
import { ReceiverSection } from './receiver-section.tsx';
import { OtlpSection, PrometheusSection } from './sender-sections.tsx';
import { SubjectLinks } from './subject-links.tsx';

const SECTIONS: Readonly<Record<AddSubject, (props: { readonly setup: Setup }) => JSX.Element>> = {
  machine: MachineSection,
  exporter: ExporterSection,
  check: CheckSection,
  prometheus: PrometheusSection,
  otlp: OtlpSection,
  receiver: ReceiverSection,
};

export function AddView({ route: { what } }: { readonly route: AddRoute }): JSX.Element {
  // Only the receivers change while the gateway runs.
  const polled = usePolled('', getSetup, what === 'receiver' ? ARRIVAL_POLL_MS : undefined);
  const setup = permittedValue(polled);
  const Section = SECTIONS[what];
  return (
    <main class="page add" aria-busy={polled.loading}>
      <h1>Add</h1>
      <SubjectLinks subjects={Object.keys(ADD_SUBJECTS) as AddSubject[]} current={what} />
      <LoadState polled={polled} what="the setup of this system" />
      {setup && <Section setup={setup} />}
    </main>
  );
}
