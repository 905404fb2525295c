import type { JSX } from 'preact';
import { QueryNotes } from '../chart/query-notes.tsx';
import { usePolled } from '../chart/use-polled.ts';
import { pollIntervalMs } from '../fleet/imported-hosts.ts';
import { knownHosts, type KnownHost } from '../live/rest.ts';
import { viewer } from '../live/viewer.ts';
import { HostLink } from '../shell/host-link.tsx';
import type { Setup } from './add-api.ts';
import { Arrivals } from './arrivals.tsx';
import { agentCommand, reportCommand } from './first-report.ts';
import { Joining } from './joining.tsx';
import { Snippet } from './snippet.tsx';
import { useBroker } from './use-broker.ts';

export function MachineSection({ setup: { launcher } }: { readonly setup: Setup }): JSX.Element {
  if (launcher?.acceptsJoins && viewer.value.rights.includes('operate'))
    return (
      <Joining>
        <NewHosts />
      </Joining>
    );
  return (
    <>
      <section class="card">
        <h2>Add a machine</h2>
        {launcher === null && <DeployedSteps />}
        {launcher?.acceptsJoins === false && <ListenSteps />}
        {launcher?.acceptsJoins && (
          <p class="note note-warn query-note">
            <b>You may not add machines.</b> Sign in with a token whose role has the right{' '}
            <code>operate</code>, or ask an operator for a join command.
          </p>
        )}
        {viewer.value.client === null && <ReportStep />}
      </section>
      <NewHosts />
    </>
  );
}

function ListenSteps(): JSX.Element {
  return (
    <>
      <p>
        This system accepts no other machines yet. Stop it, and start it again with <code>--listen</code>:
      </p>
      <Snippet title="A shell on the server" text="npx ringwatch start --listen 0.0.0.0" />
      <p>
        <code>--listen</code> keeps your data, and turns on TLS and tokens. Later starts remember it. Instead
        of <code>0.0.0.0</code>, you can give one address of the server. The launcher then prints the page's
        new URL, how to sign in, and the command that adds a machine.
      </p>
    </>
  );
}

function DeployedSteps(): JSX.Element {
  const { grpc } = useBroker();
  return (
    <>
      <p>
        Join commands exist only under <code>ringwatch start</code>. If this system was set up with{' '}
        <code>ringwatch deploy</code>, add the machine with <code>apps: [agent]</code> to the inventory, and
        deploy it:
      </p>
      <Snippet
        title="A shell on the workstation"
        text={'npx ringwatch deploy inventory.yaml\nbash deployment/push.sh'}
      />
      <p>
        On Kubernetes, the Helm chart runs an agent on every node. Otherwise, install the agent's package on
        the machine, and start it
        {viewer.value.client !== null && (
          <>
            {' '}
            with the CA in <code>--authority</code> and a sender's token in <code>--token-file</code>
          </>
        )}
        :
      </p>
      <Snippet title="A shell in the agent's folder" text={agentCommand(grpc)} />
    </>
  );
}

function ReportStep(): JSX.Element {
  const { http } = useBroker();
  return (
    <details>
      <summary>Send a report without an agent</summary>
      <Snippet title="A shell" text={reportCommand(http)} />
    </details>
  );
}

const refreshMs = (hosts: readonly KnownHost[]): number => pollIntervalMs(hosts.length);

function NewHosts(): JSX.Element {
  const polled = usePolled('', (signal) => knownHosts(signal, { kind: 'machine' }), refreshMs);
  const newestFirst = polled.value?.toSorted((a, b) => b.firstSeen - a.firstSeen);
  const items = newestFirst?.map(({ hostId, status }) => ({
    key: hostId,
    content: (
      <>
        <HostLink hostId={hostId} frozen={undefined} />
        <span class={`status-text status-${status}`}>{status}</span>
      </>
    ),
  }));
  return (
    <Arrivals noun="machine" items={items} delay="It appears seconds after its agent starts.">
      <QueryNotes polled={polled} warnings={[]} />
    </Arrivals>
  );
}
