import type { ComponentChildren, JSX } from 'preact';
import { useState } from 'preact/hooks';
import { ChoiceField } from '../chart/choice-field.tsx';
import { QueryNotes } from '../chart/query-notes.tsx';
import { usePolled } from '../chart/use-polled.ts';
import { ErrorNote, useAction } from '../dashboards/use-action.tsx';
import { formatInstant } from '../format/instant.ts';
import { createJoinToken, getEnrolment, type Invitation } from './add-api.ts';
import { EnrolledHosts, JoinTokens } from './enrolment-lists.tsx';
import { Snippet } from './snippet.tsx';

const HOUR_MS = 3_600_000;
const LIFETIME_HOURS = { '1': '1 hour', '24': '24 hours', '168': '7 days', '720': '30 days' };
const REFRESH_MS = 5_000;

/** The join command and the enrolment, with `children` between them. It needs the right `operate`. */
export function Joining({ children }: { readonly children: ComponentChildren }): JSX.Element {
  const [invitation, setInvitation] = useState<Invitation>();
  const [changes, setChanges] = useState(0);
  const polled = usePolled(`${changes} ${invitation?.id}`, getEnrolment, REFRESH_MS);
  const { tokens = [], hosts = [] } = polled.value ?? {};
  const hasEnded = tokens.some(({ id, state }) => id === invitation?.id && state !== 'active');
  const refresh = (): void => setChanges((count) => count + 1);
  return (
    <>
      <section class="card">
        <h2>Add a machine</h2>
        <p>
          A join command enrols a Linux machine and starts its agent. The machine needs curl. Without Node.js
          26 or later, it takes the server's.
        </p>
        <InviteForm onCreate={setInvitation} />
        {invitation && !hasEnded && <JoinCommand invitation={invitation} />}
      </section>
      {children}
      <QueryNotes polled={polled} warnings={[]} />
      <EnrolledHosts hosts={hosts} onChange={refresh} />
      <JoinTokens tokens={tokens} onChange={refresh} />
    </>
  );
}

function InviteForm({ onCreate }: { readonly onCreate: (invitation: Invitation) => void }): JSX.Element {
  const [hours, setHours] = useState('24');
  const action = useAction();
  const create = action.handler(async () => onCreate(await createJoinToken(Number(hours) * HOUR_MS)));
  return (
    <>
      <form class="toolbar" onSubmit={create}>
        <ChoiceField
          title="Valid for"
          value={hours}
          choices={Object.entries(LIFETIME_HOURS)}
          onChoose={setHours}
        />
        <button type="submit" class="button primary">
          {action.isBusy ? 'Creating …' : 'Create a join command'}
        </button>
      </form>
      <ErrorNote error={action.error} />
    </>
  );
}

function JoinCommand({ invitation }: { readonly invitation: Invitation }): JSX.Element {
  const { id, command, expires } = invitation;
  const [isService, setService] = useState(false);
  return (
    <>
      <label class="add-check">
        <input
          type="checkbox"
          checked={isService}
          onChange={(event) => setService(event.currentTarget.checked)}
        />
        Install the agent as a systemd service, instead of running it in the terminal
      </label>
      <Snippet
        title={isService ? 'A root shell on the machine' : 'A shell on the machine'}
        text={isService ? `${command} --systemd` : command}
      />
      <p class="muted">
        The command contains the join token <code>{id}</code>, and is shown only now. It admits any number of
        machines until {formatInstant(Math.floor(Date.parse(expires) / 1_000))}. You can append{' '}
        <code>--host-id ID</code> and <code>--label NAME=VALUE</code>.
      </p>
    </>
  );
}
