/**
 * Obtains the token of this machine.
 *
 * 1. A new token is saved before the server learns of it, so an interrupted join can be repeated. It replaces
 *    the previous token only after the server has accepted it.
 * 2. A saved token is sent only to a server of the CA that it was saved with.
 * 3. A machine whose token works for the wanted host id keeps it, and needs no join token.
 * 4. The credentials for another server are replaced only after this server has admitted the machine.
 */
import { randomBytes } from 'node:crypto';
import { existsSync, readFileSync, renameSync, rmSync } from 'node:fs';
import { hostname } from 'node:os';
import { dirname } from 'node:path';
import { createTokenRule, formatToken, parseToken, TOKEN_BYTES, type TokenParts } from '@ringwatch/access';
import { Fault, sleep, type Clock } from '@ringwatch/kernel';
import { checkJoinableId, JOIN_TOKEN_VARIABLE, type HostGrant } from '../join-protocol.ts';
import {
  pathsIn,
  readIfPresent,
  trustsKey,
  updateAuthority,
  writePrivate,
  type AgentPaths,
} from './agent-files.ts';
import type { JoinClient } from './join-client.ts';

/** Brokers read the access rules every second. */
const RULES_RELOAD_MS = 1_200;
const NEW_COMMAND = 'get a new command with "ringwatch join create" on the server, or on its page under Add';
const TOKEN_REFUSALS: Readonly<Record<string, string>> = {
  token_expired: `the join token has expired; ${NEW_COMMAND}`,
  token_revoked: `the join token was revoked; ${NEW_COMMAND}`,
  token_unknown: `the server does not know the join token; check it for typing errors, or ${NEW_COMMAND}`,
};

export interface TokenRequest {
  readonly client: Pick<JoinClient, 'enrol' | 'resume'>;
  readonly paths: AgentPaths;
  /** The CA's certificate, PEM. */
  readonly authority: string;
  /** Default: the id of the saved token, or else the host name. */
  readonly hostId: string | undefined;
  readonly joinToken: string | undefined;
  /** Whether the agent may leave another server. */
  readonly replaces: boolean;
  readonly clock: Clock;
}

export interface Admission extends HostGrant {
  readonly hasNewToken: boolean;
}

/** Resolves when `paths` has the CA and a working token. @throws {Fault} with a message for the user. */
export async function obtainToken(request: TokenRequest): Promise<Admission> {
  const { client, paths, authority, hostId } = request;
  const pending = `${paths.token}.pending`;
  if (!trustsKey(readIfPresent(paths.authority), authority)) {
    if (existsSync(paths.config)) return changeServer(request);
    // In this order, an interruption cannot leave an earlier token beside a new CA.
    for (const path of [paths.token, pending, paths.authority]) rmSync(path, { force: true });
  }
  await updateAuthority(paths.authority, authority);
  for (const path of [paths.token, pending]) {
    const token = readIfPresent(path)?.trim() ?? '';
    const grant = parseToken(token) === undefined ? undefined : await client.resume(token);
    if (grant === undefined || grant.hostId !== (hostId ?? grant.hostId)) continue;
    if (path === pending) renameSync(pending, paths.token);
    return { ...grant, hasNewToken: path === pending };
  }
  const grant = await enrol(request, pending);
  renameSync(pending, paths.token);
  return { ...grant, hasNewToken: true };
}

async function changeServer(request: TokenRequest): Promise<Admission> {
  const { paths, authority, replaces } = request;
  if (!replaces) {
    const detail =
      `${paths.config} belongs to an agent of another server, or of this one before it lost its secrets; ` +
      'to move the agent with its id and its flags, repeat the command with --replace';
    throw new Fault('failed_precondition', detail, { reason: 'already_joined' });
  }
  const staging = pathsIn(`${paths.token}.staged`);
  const admission = await obtainToken({ ...request, paths: staging });
  // Until the new CA is in place, a repeated join finds the staged token, and sends no other.
  for (const path of [paths.authority, `${paths.token}.pending`]) rmSync(path, { force: true });
  await writePrivate(paths.token, readFileSync(staging.token, 'utf8'));
  await writePrivate(paths.authority, authority);
  rmSync(dirname(staging.token), { recursive: true });
  return { ...admission, hasNewToken: true };
}

async function enrol(request: TokenRequest, tokenFile: string): Promise<HostGrant> {
  const { client, hostId = hostname(), joinToken, clock } = request;
  if (joinToken === undefined) throw tokenFault(`set ${JOIN_TOKEN_VARIABLE} or --token-file to a join token`);
  if (parseToken(joinToken) === undefined)
    throw tokenFault('the join token is mistyped: expected "rw_", 12 hex digits, "_" and 43 characters');
  checkJoinableId(hostId);
  const token = formatToken(randomBytes(TOKEN_BYTES));
  const { id: tokenId, rule } = createTokenRule(parseToken(token) as TokenParts, { name: hostId, role: '' });
  await writePrivate(tokenFile, `${token}\n`);
  const grant = await client.enrol(joinToken, { hostId, tokenId, hash: rule.hash }).catch((error: Fault) => {
    const detail = TOKEN_REFUSALS[error.reason];
    throw detail === undefined ? error : new Fault(error.code, detail, { reason: error.reason });
  });
  await sleep(clock, RULES_RELOAD_MS);
  return grant;
}

function tokenFault(detail: string): Fault {
  return new Fault('invalid_argument', detail, { reason: 'join_token_invalid' });
}
