/** `ringwatch join`: manages the join tokens and the enrolled machines of `ringwatch start --listen`. */
import type { GatewayResponses } from '@ringwatch/contracts/internal/http';
import { asLines } from '@ringwatch/operator-client';
import { parseDuration } from '@ringwatch/promql';
import { InvalidArgumentError, type Command } from 'commander';
import { table } from './cluster-view.ts';
import type { CommandContext } from './command-context.ts';
import { gatewayOf, gatewayOption, requestGateway, type GatewayFlags } from './query/gateway-flag.ts';

type Listing = GatewayResponses['listEnrolment'];
type Request = <T>(method: string, path: string, body?: object) => Promise<T>;

export function addJoinCommands(program: Command, { api, print }: CommandContext): void {
  const join = program.command('join').description('add machines to a system that runs with start --listen');
  const add = (
    usage: string,
    description: string,
    handler: (request: Request, command: Command) => Promise<void>,
  ): Command => {
    const command = join.command(usage).description(description).addOption(gatewayOption());
    return command.action(async () => {
      const gateway = await gatewayOf(command.optsWithGlobals<GatewayFlags>(), api);
      await handler((method, path, body) => requestGateway(gateway, method, path, body), command);
    });
  };

  add(
    'create',
    'create a join token, and print the command that adds a machine',
    async (request, command) => {
      const { lifetime: lifetimeMs } = command.opts<{ readonly lifetime?: number }>();
      const invitation = await request<GatewayResponses['createJoinToken']>('POST', 'join/tokens', {
        lifetimeMs,
      });
      print(invitation, `${invitation.command}\n`);
      const validity = `The join token ${invitation.id} is valid until ${invitation.expires}.`;
      process.stderr.write(asLines(['', `Run this on each machine. ${validity}`]));
    },
  ).option(
    '--lifetime <duration>',
    'how long the token admits machines, up to 365d; default: 24h',
    parseLifetime,
  );

  add('list', 'list the join tokens and the enrolled hosts', async (request) => {
    const listing = await request<Listing>('GET', 'join');
    print(listing, formatListing(listing));
  });

  add('revoke <token-id|host>', "revoke a join token, or a host's own token", async (request, command) => {
    const [id] = command.processedArgs as [string];
    const { tokens } = await request<Listing>('GET', 'join');
    const isToken = tokens.some((token) => token.id === id);
    if (isToken) await request('DELETE', `join/tokens/${id}`);
    else await request('POST', `join/hosts/${encodeURIComponent(id)}/revoke`);
    const effect = isToken ? 'the hosts that it admitted stay' : 'its id stays taken until "join release"';
    print(
      { revoked: id },
      asLines([`revoked ${isToken ? 'the join token' : 'the token of'} ${id}; ${effect}`]),
    );
  }).alias('delete');

  add(
    'release <host>',
    "revoke a host's token, and let a machine join with its id",
    async (request, command) => {
      const [id] = command.processedArgs as [string];
      await request('POST', `join/hosts/${encodeURIComponent(id)}/release`);
      print(
        { released: id },
        asLines([`released ${id}; the next machine with this id continues its history`]),
      );
    },
  );
}

function formatListing({ tokens, hosts }: Listing): string {
  const tokenRows = tokens.map(({ id, state, expires }) => [id, state, expires ?? 'never']);
  const hostRows = hosts.map(({ hostId, state }) => [hostId, state]);
  const tokenTable = table([['JOIN TOKEN', 'STATE', 'EXPIRES'], ...tokenRows]);
  return `${tokenTable}\n${table([['HOST', 'STATE'], ...hostRows])}`;
}

function parseLifetime(text: string): number {
  const lifetimeMs = parseDuration(text);
  if (lifetimeMs === undefined) throw new InvalidArgumentError('Expected a duration such as 1h or 7d.');
  return lifetimeMs;
}
