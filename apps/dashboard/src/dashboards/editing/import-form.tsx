/** Converts a file or pasted text in the browser, and shows what is left out before anything is saved. */
import './without-eval.ts';
import {
  FILE_BYTES_MAX,
  readDashboardFile,
  type ConvertedDashboard,
  type DashboardFile,
} from '@ringwatch/dashboards';
import type { JSX } from 'preact';
import { useMemo, useState } from 'preact/hooks';
import { lastSeconds } from '../../chart/query-steps.ts';
import { usePolled } from '../../chart/use-polled.ts';
import { loadMetricNames } from '../../explore/metric-catalogue.ts';
import { shownText } from '../../shell/shown-name.ts';
import { openDashboard } from '../dashboard-link.tsx';
import { createDashboard, getDashboard, saveDashboard, type Listing } from '../dashboards-api.ts';
import { ErrorNote } from '../use-action.tsx';
import { FlagField, Form, TextField } from './form.tsx';
import { listMissingMetrics } from './missing-metrics.ts';

const DAY_SECONDS = 86_400;
const NAMED_METRICS_MAX = 20;

/** Returns undefined if the list is incomplete. */
async function loadKnownMetrics(signal: AbortSignal): Promise<ReadonlySet<string> | undefined> {
  const { data, warnings = [] } = await loadMetricNames(lastSeconds(DAY_SECONDS), signal);
  return warnings.length === 0 ? new Set(data) : undefined;
}

export function ImportForm({ listing }: { readonly listing: Listing }): JSX.Element {
  const [pasted, setPasted] = useState('');
  const [{ file, error }, setResult] = useState<{ file?: DashboardFile; error?: unknown }>({});
  const { value: known } = usePolled('', loadKnownMetrics, undefined);
  const [replaces, setReplaces] = useState<boolean>();
  // After a failure, a second attempt saves only the remaining dashboards.
  const [savedKeys] = useState(() => new WeakMap<ConvertedDashboard, string>());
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
  const dashboards = file?.dashboards ?? [];
  const existing = listing.dashboards.filter(({ key }) => dashboards.some((each) => each.key === key));
  const saveOne = async ({ key, dashboard }: ConvertedDashboard): Promise<string> => {
    // A dashboard never replaces an earlier one of the same file.
    const isTaken = dashboards.some((each) => savedKeys.get(each) === key);
    if (!replaces || isTaken || !existing.some((each) => each.key === key)) return createDashboard(dashboard);
    const { version } = await getDashboard(key);
    await saveDashboard(key, dashboard, version);
    return key;
  };
  const save = async (): Promise<void> => {
    const [first] = dashboards;
    if (first === undefined) throw new Error('Choose a valid file, or paste its text.');
    for (const each of dashboards) {
      if (!savedKeys.has(each)) savedKeys.set(each, await saveOne(each));
    }
    openDashboard(savedKeys.get(first));
  };
  return (
    <Form
      submit={dashboards.length > 1 ? `Save ${dashboards.length} dashboards` : 'Save dashboard'}
      onSubmit={save}
    >
      <label class="field">
        <span>JSON file of Grafana or ringwatch, or ConfigMap file</span>
        <input type="file" onChange={(event) => choose(event.currentTarget.files?.[0])} />
      </label>
      <TextField title="Or paste the JSON or YAML" rows={4} value={pasted} onChange={paste} />
      <ErrorNote error={error} />
      {file?.errors.map((cause, index) => (
        <ErrorNote key={index} error={new Error(cause)} />
      ))}
      {file && (
        <div role="status">
          {dashboards.map((each, index) => (
            <ImportReport key={index} converted={each} known={known} />
          ))}
        </div>
      )}
      {existing[0] && (
        <FlagField
          title={
            existing.length > 1
              ? `Replace ${existing.length} dashboards with the same titles instead of adding copies`
              : `Replace “${shownText(existing[0].title)}” instead of adding a second dashboard`
          }
          value={replaces}
          onChange={setReplaces}
        />
      )}
    </Form>
  );
}

interface ImportReportProps {
  readonly converted: ConvertedDashboard;
  readonly known: ReadonlySet<string> | undefined;
}

function ImportReport({ converted: { dashboard, panels, notes }, known }: ImportReportProps): JSX.Element {
  const missing = useMemo(() => (known ? listMissingMetrics(dashboard, known) : []), [dashboard, known]);
  return (
    <div>
      <b>{shownText(dashboard.title)}</b>: {panels.converted} of {panels.total} panels are converted.
      {missing.length > 0 && (
        <p class="note note-warn query-note missing-metrics">
          <b>These metrics have no data in the last day:</b> {missing.slice(0, NAMED_METRICS_MAX).join(', ')}
          {missing.length > NAMED_METRICS_MAX && ` and ${missing.length - NAMED_METRICS_MAX} more`}.
          {missing.some((name) => name.includes(':')) &&
            ' A name with a colon usually needs a recording rule, which “ringwatch rules import” adds.'}
        </p>
      )}
      {notes.length > 0 && (
        <ul class="import-notes" tabIndex={0}>
          {notes.map(({ place, message }, index) => (
            <li key={index}>
              <span class="muted">{shownText(place)}:</span> {shownText(message)}
            </li>
          ))}
        </ul>
      )}
    </div>
  );
}
