/** Converts a file or pasted JSON in the browser, and shows what is left out before anything is saved. */
import './without-eval.ts';
import { FILE_BYTES_MAX, readDashboardFile, type DashboardFile } from '@ringwatch/dashboards';
import type { JSX } from 'preact';
import { useState } from 'preact/hooks';
import { shownText } from '../../shell/shown-name.ts';
import { openDashboard } from '../dashboard-link.tsx';
import { createDashboard, getDashboard, saveDashboard, type Listing } from '../dashboards-api.ts';
import { ErrorNote } from '../use-action.tsx';
import { FlagField, Form, TextField } from './form.tsx';

export function ImportForm({ listing }: { readonly listing: Listing }): JSX.Element {
  const [pasted, setPasted] = useState('');
  const [{ file, error }, setResult] = useState<{ file?: DashboardFile; error?: unknown }>({});
  const [replaces, setReplaces] = useState<boolean>();
  const read = async (blob: Blob, source: string): Promise<void> => {
    try {
      const bytes = await blob.slice(0, FILE_BYTES_MAX + 1).arrayBuffer();
      setResult({ file: readDashboardFile(new Uint8Array(bytes), source) });
    } catch (thrown) {
      setResult({ error: thrown });
    }
  };
  const choose = (chosen: File | undefined): void => {
    setPasted('');
    if (chosen) void read(chosen, chosen.name);
  };
  const paste = (text: string): void => {
    setPasted(text);
    void read(new Blob([text]), 'the pasted text');
  };
  const existing = listing.dashboards.find(({ key }) => key === file?.key);
  const save = async (): Promise<void> => {
    if (file === undefined) throw new Error('Choose a valid file, or paste its JSON.');
    if (!existing || !replaces) return openDashboard(await createDashboard(file.dashboard));
    const { version } = await getDashboard(file.key);
    await saveDashboard(file.key, file.dashboard, version);
    openDashboard(file.key);
  };
  return (
    <Form submit="Save dashboard" onSubmit={save}>
      <label class="field">
        <span>JSON file of Grafana or ringwatch</span>
        <input type="file" onChange={(event) => choose(event.currentTarget.files?.[0])} />
      </label>
      <TextField title="Or paste the JSON" rows={4} value={pasted} onChange={paste} />
      <ErrorNote error={error} />
      {file && (
        <div role="status">
          <b>{shownText(file.dashboard.title)}</b>: {file.panels.converted} of {file.panels.total} panels are
          converted.
          {file.notes.length > 0 && (
            <ul class="import-notes" tabIndex={0}>
              {file.notes.map(({ place, message }, index) => (
                <li key={index}>
                  <span class="muted">{shownText(place)}:</span> {shownText(message)}
                </li>
              ))}
            </ul>
          )}
        </div>
      )}
      {existing && (
        <FlagField
          title={`Replace “${shownText(existing.title)}” instead of adding a second dashboard`}
          value={replaces}
          onChange={setReplaces}
        />
      )}
    </Form>
  );
}
