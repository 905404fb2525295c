import type { JSX } from 'preact';
import { formatTime } from '../format/instant.ts';
import { shownName } from '../shell/shown-name.ts';
import type { Consumer } from './configuration-api.ts';

const STATE_CLASSES = {
  current: 'status-online',
  behind: 'status-late',
  rejecting: 'status-offline',
  silent: 'status-unknown',
} as const;

/** Shows whether each broker and gateway runs the current configuration. */
export function ConsumersTable({ consumers }: { readonly consumers: readonly Consumer[] }): JSX.Element {
  return (
    <section aria-label="Consumers">
      <h2>Consumers</h2>
      {consumers.length === 0 ? (
        <p class="card config-empty">
          No broker or gateway has reported its versions. Check their <code>--config-sync-grpc</code> flag.
        </p>
      ) : (
        <ul class="card config-rows">
          {consumers.map(({ role, name, state, lastSeenMs, behind, rejected }) => (
            <li key={`${role}/${name}`} class="config-consumer">
              <span>
                <bdi>{shownName(name)}</bdi> <span class="muted">{role}</span>
              </span>
              <b class={`status-text ${STATE_CLASSES[state]}`}>{state}</b>
              <span class="muted">reported {formatTime(lastSeenMs / 1_000)}</span>
              {behind.length > 0 && <p>Lacks the latest version of {behind.join(', ')}</p>}
              {state === 'rejecting' && rejected.length === 0 && (
                <p>Rejects a document outside the families that this page shows you.</p>
              )}
              {rejected.map(({ id, detail }) => (
                <p key={id}>
                  Rejects <code>{id}</code>: <bdi>{detail}</bdi>
                </p>
              ))}
            </li>
          ))}
        </ul>
      )}
    </section>
  );
}
