import type { JSX } from 'preact';
import { useState } from 'preact/hooks';
import type { SavedDashboard } from './dashboards-api.ts';

export function ShareLink({ saved }: { readonly saved: SavedDashboard }): JSX.Element {
  const [status, setStatus] = useState('');
  const copy = async (): Promise<void> => {
    try {
      await navigator.clipboard.writeText(location.href);
      setStatus('Copied.');
    } catch {
      // Browsers offer the clipboard only on HTTPS and localhost.
      setStatus('The browser refused the clipboard. Select the link, and copy it.');
    }
  };
  const file = `data:application/json,${encodeURIComponent(JSON.stringify(saved.value, undefined, 2))}`;
  return (
    <div class="dialog-fields">
      <label class="field">
        <span>Link, with the chosen range and variables. Pause first to share a fixed time.</span>
        <input readOnly value={location.href} onFocus={(event) => event.currentTarget.select()} />
      </label>
      <div class="form-buttons">
        <span role="status">{status}</span>
        <a href={file} download={`${saved.key}.json`}>
          Download as JSON
        </a>
        <button type="button" class="button primary" onClick={() => void copy()}>
          Copy link
        </button>
      </div>
    </div>
  );
}
