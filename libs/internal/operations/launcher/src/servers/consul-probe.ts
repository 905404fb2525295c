/** One attempt to use a Consul, with the token and the CA that the apps will use. */
import { once } from 'node:events';
import { readFileSync } from 'node:fs';
import { get as getHttp, type IncomingMessage } from 'node:http';
import { get as getHttps, type RequestOptions } from 'node:https';
import { text as readText } from 'node:stream/consumers';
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
  const get = key.protocol === 'https:' ? getHttps : getHttp;
  const signal = AbortSignal.timeout(ATTEMPT_MS);
  try {
    const request = get(key, { ...options, agent: false, signal });
    // The timeout may also end the request while its body is read.
    request.on('error', () => undefined);
    const [response] = (await once(request, 'response')) as [IncomingMessage];
    return judge(response, await readText(response).catch(() => ''));
  } catch (error) {
    return failedConnection(signal.aborted ? new Error('timed out') : (error as Error));
  }
}

export function readRequestOptions(url: URL, { token, tokenFile, caFile }: ConsulSecrets): RequestOptions {
  const sent = tokenFile === undefined ? token : decodeText(readFileSync(tokenFile), { source: tokenFile });
  return {
    ...(sent !== undefined && { headers: { 'x-consul-token': sent.trim() } }),
    ...(url.password !== '' && { auth: credentialsOf(url).join(':') }),
    ...(caFile !== undefined && { ca: readFileSync(caFile), allowPartialTrustChain: true }),
  };
}

function judge({ statusCode = 0, headers }: IncomingMessage, body: string): Attempt {
  const status = `${statusCode} ${firstLine(body)}`.trimEnd();
  // Without a leader, the response is 500 "No cluster leader". Another server's 5xx may be transient too.
  if (statusCode >= 500) return transient(`returned an error: ${status}`);
  if (statusCode === 403 || statusCode === 401) return permanent(`returned an error: ${status}`);
  if (headers['x-consul-index'] === undefined) return permanent(`is not a Consul agent: it sent "${status}"`);
  if (headers['x-consul-knownleader'] === 'false') return transient('has no leader');
  return ACCEPTED;
}
