/** The form for a new silence, and the buttons that open it. */
import { signal } from '@preact/signals';
import { secondsOf } from '@ringwatch/dashboards';
import { createContext, type JSX } from 'preact';
import { useContext, useEffect, useRef, useState } from 'preact/hooks';
import type { Labels } from '../chart/prometheus-api.ts';
import { messageOf } from '../dashboards/use-action.tsx';
import { CheckedField } from '../format/checked-field.tsx';
import { viewer } from '../live/viewer.ts';
import { useDiscardGuard } from '../shell/unsaved-input.ts';
import { hostOf, toMatchers } from './active-alerts.ts';
import { AlertmanagerLink } from './alert-routing.tsx';
import { alerts, polledRules } from './alert-state.ts';
import { linkedMatchers } from './alertmanager-paths.ts';
import { createSilence } from './silences-api.ts';

/** Whether the viewer may add and expire silences. */
export const MaySilence = createContext(false);

/** Matches all alerts of a host. */
export const HOST_LABEL = '__host__';
const DURATION_DAYS_MAX = 366;
/** The labels that the open form started with. */
const draft = signal<Labels | undefined>(undefined);
let lastAuthor = '';

export function SilenceButton({
  labels,
  text,
}: {
  readonly labels: Labels;
  readonly text: string;
}): JSX.Element | null {
  if (!useContext(MaySilence)) return null;
  const open = (): void => {
    draft.value = labels;
  };
  return (
    <button type="button" class="button" aria-haspopup="dialog" onClick={open}>
      {text}
    </button>
  );
}

export function SilenceDialog(): JSX.Element | null {
  const isLinked = useContext(MaySilence) && linkedMatchers.value !== undefined;
  return draft.value !== undefined || isLinked ? <SilenceForm labels={draft.value ?? {}} /> : null;
}

function discardDraft(): void {
  draft.value = undefined;
  linkedMatchers.value = undefined;
}

function SilenceForm({ labels }: { readonly labels: Labels }): JSX.Element {
  const [matchers, setMatchers] = useState(linkedMatchers.value ?? toMatchers(labels).join(',\n'));
  const dialog = useRef<HTMLDialogElement>(null);
  useDiscardGuard(dialog);
  const [duration, setDuration] = useState('2h');
  const [isSaving, setSaving] = useState(false);
  const [problem, setProblem] = useState<string>();
  useEffect(() => {
    dialog.current?.showModal();
    return discardDraft;
  }, []);
  const save = async (event: Event): Promise<void> => {
    event.preventDefault();
    const fields = Object.fromEntries(new FormData(event.currentTarget as HTMLFormElement)) as Labels;
    lastAuthor = fields['author'] ?? '';
    setSaving(true);
    try {
      await createSilence({ ...fields, end: `now+${secondsOf(duration.trim())}s` });
      dialog.current?.close();
    } catch (error) {
      setProblem(messageOf(error));
      setSaving(false);
    }
  };
  return (
    <dialog
      ref={dialog}
      class="card silence-dialog"
      aria-labelledby="silence-title"
      onClose={discardDraft}
      onKeyDown={(event) => event.stopPropagation()}
    >
      <h2 id="silence-title">New silence</h2>
      <SilenceScope matchers={matchers} />
      <form onSubmit={(event) => void save(event)}>
        <div class="dialog-fields">
          <label class="field">
            <span>Matchers</span>
            <textarea
              name="matchers"
              rows={6}
              required
              spellcheck={false}
              value={matchers}
              onInput={(event) => setMatchers(event.currentTarget.value)}
              placeholder='alertname="HostOffline", instance=~"web-.*"'
            />
          </label>
          <WholeHostButton hostId={hostOf(labels)} onChoose={setMatchers} />
          <div>
            <CheckedField
              title="Duration, such as 30m, 2h or 7d"
              text={duration}
              refusal={refuseDuration(duration)}
              onChange={setDuration}
            />
          </div>
          {!viewer.value.client && (
            <label class="field">
              <span>Author</span>
              <input name="author" required autocomplete="name" defaultValue={lastAuthor} />
            </label>
          )}
          <label class="field">
            <span>Comment</span>
            <input name="comment" required />
          </label>
          {problem !== undefined && (
            <p class="note note-error query-note" role="alert">
              {problem}
            </p>
          )}
        </div>
        <div class="dialog-buttons">
          <button type="button" class="button" onClick={() => dialog.current?.close()}>
            Cancel
          </button>
          <button type="submit" class="button primary" disabled={isSaving}>
            Add silence
          </button>
        </div>
      </form>
    </dialog>
  );
}

function refuseDuration(text: string): string | undefined {
  const seconds = secondsOf(text.trim()) ?? 0;
  if (seconds > 0 && seconds <= DURATION_DAYS_MAX * 86_400) return undefined;
  return `Duration must be from 1s to ${DURATION_DAYS_MAX}d.`;
}

function SilenceScope({ matchers }: { readonly matchers: string }): JSX.Element {
  const hasAlertmanager =
    polledRules.value.value?.hasAlertmanager === true || alerts.value.some(({ isForwarded }) => isForwarded);
  if (!hasAlertmanager)
    return <p class="dialog-text muted">Receivers get no alert that matches all matchers.</p>;
  return (
    <div class="dialog-text alert-actions">
      <p class="note note-warn query-note">
        <b>Alertmanager still gets the alerts.</b> This silence applies only to ringwatch's own receivers.
      </p>
      {!matchers.includes(HOST_LABEL) && (
        <AlertmanagerLink matchers={matchers.replaceAll(/\s*\n\s*/g, ' ')} />
      )}
    </div>
  );
}

/** The alerts of one host differ in `instance`, such as `db` and `db:9100`. */
function WholeHostButton({
  hostId,
  onChoose,
}: {
  readonly hostId: string | undefined;
  readonly onChoose: (matchers: string) => void;
}): JSX.Element | null {
  if (hostId === undefined) return null;
  return (
    <button
      type="button"
      class="button show-more"
      onClick={() => onChoose(toMatchers({ [HOST_LABEL]: hostId }).join())}
    >
      Match all alerts of this host
    </button>
  );
}
