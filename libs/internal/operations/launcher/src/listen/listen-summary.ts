/** The launcher's messages about `--listen`. */
import type { JoinInvitation } from '@ringwatch/enrolment';
import { quoteShell } from '@ringwatch/kernel/text';
import type { Endpoints } from '../endpoints.ts';
import { findAgentPort, type AddressMove, type ListenRecord } from './listen-record.ts';
import type { SecuredSystem } from './secured-system.ts';

/** The variables that the CLI needs in addition to the addresses. */
export function listOperatorVariables({ operatorFlags, secrets }: SecuredSystem): string[] {
  return [
    `RINGWATCH_CERTIFICATES=${quoteShell(operatorFlags.certificates)}`,
    `RINGWATCH_TOKEN_FILE=${quoteShell(operatorFlags.tokenFile)}`,
    `RINGWATCH_CLI_ACCESS=${quoteShell(secrets.accessFile)}`,
  ];
}

export function describeSignIn({ secrets }: SecuredSystem): string {
  return `  Sign in with the token that this prints:
    cat ${quoteShell(secrets.operatorTokenFile)}
  The browser warns of the certificate until it trusts ${secrets.authorityFile}
`;
}

/** The command has a token. A pipe may end in a log, as under `tee` or Docker, so only a terminal gets it. */
export function describeJoin(system: SecuredSystem, invitation: JoinInvitation, isTerminal: boolean): string {
  const command = isTerminal
    ? invitation.command
    : `    (This output may be a log, so the command and its token are in ${system.commandFile})`;
  return `  To add a machine, run this on it. It needs curl, and takes this server's Node.js if necessary.
  In a root shell, append --systemd to install the agent as a service.
  The host's id is the machine's name, unless you append --host-id ID.

${command}

  The command admits machines until ${invitation.expires}. "ringwatch join create" prints a new one.
`;
}

/** For the first start with `--listen` on a folder that has run without it. */
export function describeLocalClients({ secrets }: SecuredSystem, endpoints: Endpoints): string {
  return `  TLS and tokens are now on, so the clients that used this system need new settings:
    the ringwatch command          the export lines above
    remote_write, OTLP and JSON    ${endpoints.publicUrl('broker')}, and a token with the role sender
    agents that you started        the join command
    Grafana and scripts that read  ${endpoints.publicUrl('gateway')}, and a token with the role viewer
    scrapers of /metrics           https://, and a token with the role scraper
  "ringwatch access token NAME --role ROLE" creates a token. Clients must trust ${secrets.authorityFile}
`;
}

/** The warning of a start at which the agents that joined earlier know none of the current addresses. */
export function describeMovedAddress(before: ListenRecord, { flags }: AddressMove): string {
  const former = `port ${findAgentPort(before)} of ${before.publicHost}`;
  const remedy = `run the join command on them again, or start with ${flags}`;
  return `enrolled agents connect to ${former}; if that no longer works, ${remedy}`;
}
