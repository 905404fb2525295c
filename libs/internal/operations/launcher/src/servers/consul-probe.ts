/** One attempt to use a Consul, with the token and the CA that the apps will use. */
import { readFileSync } from 'node:fs';
import type { RequestOptions } from 'node:https';
import { sendRequest, type ReceivedResponse } from '@ringwatch/kernel/system';
import { decodeText } from '@ringwatch/kernel/text';
import {
  ACCEPTED,
  ATTEMPT_MS,
  credentialsOf,
  failedConnection,
  firstLine,
  permanent,
  transient,
  type Attempt,
} from './probe-attempt.ts';

export interface ConsulSecrets {
  readonly token?: string | undefined;
  /** It overrides `token`. */
  readonly tokenFile?: string | undefined;
  readonly caFile?: string | undefined;
}

/** An empty variable counts as unset. */
export function consulSecretsOf(env: NodeJS.ProcessEnv): ConsulSecrets {
  return {
    token: env['RINGWATCH_CONSUL_TOKEN'] || undefined,
    tokenFile: env['RINGWATCH_CONSUL_TOKEN_FILE'] || undefined,
    caFile: env['RINGWATCH_CONSUL_CA_FILE'] || undefined,
  };
}

/** Reading a key needs a leader and the token's rights, and only Consul responds with an index. */
export async function probeConsul(url: URL, secrets: ConsulSecrets): Promise<Attempt> {
  let options: RequestOptions;
  try {
    options = readRequestOptions(url, secrets);
  } catch (error) {
    return permanent(`has an unreadable token file or CA file: ${(error as Error).message}`);
  }
  const key = new URL(`${url.pathname.replace(/\/+$/, '')}/v1/kv/ringwatch/config/.meta`, url);
  Object.assign(key, { username: '', password: '' });
  return sendRequest(key, { ...options, agent: false, timeoutMs: ATTEMPT_MS }).then(judge, failedConnection);
}

export function readRequestOptions(url: URL, { token, tokenFile, caFile }: ConsulSecrets): RequestOptions {
  const sent = tokenFile === undefined ? token : decodeText(readFileSync(tokenFile), { source: tokenFile });
  return {
    ...(sent !== undefined && { headers: { 'x-consul-token': sent.trim() } }),
    ...(url.password !== '' && { auth: credentialsOf(url).join(':') }),
    ...(caFile !== undefined && { ca: readFileSync(caFile), allowPartialTrustChain: true }),
  };
}

function judge({ status: statusCode, headers, bytes }: ReceivedResponse): Attempt {
  const status = `${statusCode} ${firstLine(bytes.toString())}`.trimEnd();
  // Without a leader, the response is 500 "No cluster leader". Another server's 5xx may be transient too.
  if (statusCode >= 500) return transient(`returned an error: ${status}`);
  if (statusCode === 403 || statusCode === 401) return permanent(`returned an error: ${status}`);
  if (headers['x-consul-index'] === undefined) return permanent(`is not a Consul agent: it sent "${status}"`);
  if (headers['x-consul-knownleader'] === 'false') return transient('has no leader');
  return ACCEPTED;
}
