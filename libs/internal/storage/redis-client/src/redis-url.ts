/**
 * Parses and formats Redis URLs. The scheme `rediss` in place of `redis` enables TLS.
 *
 *     redis://[user:password@]host[:port][/database]                       one server
 *     redis-sentinel://[user:password@]host[:port],…[/database]#primary    a primary behind Sentinels
 *     redis-cluster://[user:password@]host[:port],…                        seed nodes of a cluster
 *
 * The user and password are percent-encoded and apply to the data servers. Query parameters precede the `#`:
 *
 * - `password-file`: a file that holds the password. It is read for each connection, so a password change
 *   needs no restart.
 * - `credentials-file`: a file in the format of `readCredentials`, also read for each connection. It replaces
 *   the user and the password.
 * - `sentinel-user`, `sentinel-password`: credentials for the Sentinels. Default: those of the data servers,
 *   if a Sentinel requires a login.
 * - `ca-file`: with TLS, the only trusted CA. Default: the CAs that the process trusts.
 * - `cert-file` and `key-file`: with TLS, the client certificate and its key. All three files are PEM and
 *   are read for each connection.
 * - `tls-min-version`: `1.2` for a server that does not support TLS 1.3.
 */
import { Fault, formatHostPort } from '@ringwatch/kernel';

export interface RedisNode {
  readonly host: string;
  readonly port: number;
}

export interface RedisCredentials {
  readonly user?: string;
  readonly password?: string;
}

export interface RedisTls {
  readonly caFile?: string;
  readonly certFile?: string;
  readonly keyFile?: string;
  /** Default `1.3`. */
  readonly minVersion?: '1.2' | '1.3';
}

export interface RedisAddress extends RedisCredentials {
  readonly mode: 'standalone' | 'sentinel' | 'cluster';
  readonly isTls: boolean;
  /** Absent if the URL has no TLS parameters. */
  readonly tls?: RedisTls;
  /** The server, the Sentinels, or nodes of the cluster. */
  readonly nodes: readonly RedisNode[];
  readonly database: number;
  readonly passwordFile?: string;
  readonly credentialsFile?: string;
  /** The name of the primary in the Sentinel configuration. Sentinel mode only. */
  readonly primary?: string;
  readonly sentinel: RedisCredentials;
}

const URL_FORM =
  /^redis(s?)(?:-(sentinel|cluster))?:\/\/(?:([^/?#]*)@)?([^@/?#]+)(?:\/(\d*))?(?:\?([^#]*))?(?:#(.+))?$/i;
const NODE_FORM = /^(?:\[([0-9a-f:.]+)\]|([^:[\]\s]+))(?::(\d{1,5}))?$/i;
const PORTS = { standalone: 6_379, sentinel: 26_379, cluster: 6_379 } as const;
const PORT_MAX = 65_535;
const EXPECTED =
  'expected redis://HOST:PORT, redis-sentinel://HOST:PORT,…#PRIMARY or redis-cluster://HOST:PORT,…';
const ENCODE_LOGIN = 'in a user or password, write / as %2F, ? as %3F and # as %23';

/**
 * @throws {Fault} `invalid_argument`, reason `redis_url_invalid`. The message never quotes the URL, which may
 * contain a password.
 */
export function parseRedisUrl(url: string): RedisAddress {
  const [, secure = '', kind = 'standalone', login = '', hosts = '', database = '', query = '', primary] =
    URL_FORM.exec(url) ?? [];
  const mode = kind.toLowerCase() as RedisAddress['mode'];
  const nodes = hosts.split(',').map((text) => nodeOf(text, PORTS[mode], url));
  const isWhole =
    (mode !== 'standalone' || nodes.length === 1) &&
    (mode === 'sentinel') === (primary !== undefined) &&
    (mode !== 'cluster' || Number(database) === 0);
  if (hosts === '' || !isWhole) throw malformed(url);
  const [user = '', ...password] = login.split(':');
  return {
    mode,
    isTls: secure !== '',
    nodes,
    database: Number(database),
    ...(primary !== undefined && { primary: decode(primary) }),
    ...credentials(user, password.join(':')),
    ...parametersOf(query, secure !== ''),
  };
}

/** Formats an address as a URL. The inverse of {@link parseRedisUrl}. */
export function formatRedisUrl(address: RedisAddress): string {
  const { mode, isTls, nodes, database, user = '', password, passwordFile, primary, sentinel, tls } = address;
  const scheme = `redis${isTls ? 's' : ''}${mode === 'standalone' ? '' : `-${mode}`}`;
  const login = [user, ...(password === undefined ? [] : [password])].map(encodeURIComponent).join(':');
  const hosts = nodes.map(({ host, port }) => formatHostPort(host, port));
  const parameters = Object.entries({
    'password-file': passwordFile,
    'credentials-file': address.credentialsFile,
    'sentinel-user': sentinel.user,
    'sentinel-password': sentinel.password,
    'ca-file': tls?.caFile,
    'cert-file': tls?.certFile,
    'key-file': tls?.keyFile,
    'tls-min-version': tls?.minVersion,
  }).flatMap(([name, value]) => (value === undefined ? [] : [`${name}=${encodeURIComponent(value)}`]));
  return [
    `${scheme}://${login === '' ? '' : `${login}@`}${hosts.join(',')}`,
    database === 0 ? '' : `/${database}`,
    parameters.length === 0 ? '' : `?${parameters.join('&')}`,
    primary === undefined ? '' : `#${encodeURIComponent(primary)}`,
  ].join('');
}

function nodeOf(text: string, defaultPort: number, url: string): RedisNode {
  const [, inBrackets, name, port = String(defaultPort)] = NODE_FORM.exec(text) ?? [];
  const host = inBrackets ?? name;
  if (host === undefined || Number(port) > PORT_MAX) throw malformed(url);
  return { host, port: Number(port) };
}

function parametersOf(
  query: string,
  isTls: boolean,
): Pick<RedisAddress, 'sentinel' | 'passwordFile' | 'credentialsFile' | 'tls'> {
  const pairs = query === '' ? [] : query.split('&');
  const parameters = new Map(
    pairs.map((pair): [string, string] => {
      const [name = '', ...value] = pair.split('=');
      return [decode(name), decode(value.join('='))];
    }),
  );
  const take = (name: string): string | undefined => {
    const value = parameters.get(name);
    parameters.delete(name);
    return value;
  };
  const [file, user, password] = ['password-file', 'sentinel-user', 'sentinel-password'].map(take);
  const credentialsFile = take('credentials-file');
  const tls = tlsOf(['ca-file', 'cert-file', 'key-file', 'tls-min-version'].map(take));
  if (tls !== undefined && !isTls) throw invalid('TLS parameters require the rediss scheme instead of redis');
  const [unknown] = parameters.keys();
  // After an unencoded `?` in a password, the rest of the password looks like a parameter.
  if (unknown !== undefined && query.includes('@'))
    throw invalid(`unknown parameter in the Redis URL; ${ENCODE_LOGIN}`);
  if (unknown !== undefined) throw invalid(`unknown parameter "${unknown}" in the Redis URL`);
  const sentinel = { ...(user && { user }), ...(password && { password }) };
  return {
    sentinel,
    ...(file && { passwordFile: file }),
    ...(credentialsFile && { credentialsFile }),
    ...(tls && { tls }),
  };
}

function tlsOf(parameters: readonly (string | undefined)[]): RedisTls | undefined {
  if (parameters.every((value) => value === undefined)) return undefined;
  const [caFile, certFile, keyFile, minVersion] = parameters;
  if (parameters.includes('')) throw invalid('a TLS parameter in the Redis URL is empty');
  if ((certFile === undefined) !== (keyFile === undefined))
    throw invalid('cert-file and key-file must be set together');
  if (minVersion !== undefined && minVersion !== '1.2' && minVersion !== '1.3')
    throw invalid('tls-min-version must be 1.2 or 1.3');
  return {
    ...(caFile && { caFile }),
    ...(certFile && keyFile && { certFile, keyFile }),
    ...(minVersion && { minVersion }),
  };
}

function credentials(user: string, password: string): RedisCredentials {
  return {
    ...(user !== '' && { user: decode(user) }),
    ...(password !== '' && { password: decode(password) }),
  };
}

function decode(text: string): string {
  try {
    return decodeURIComponent(text);
  } catch {
    throw invalid('the Redis URL has invalid percent-encoding; encode its user and password (% as %25)');
  }
}

function malformed(url: string): Fault {
  if (/^((redis\+)?unix:|\/)/i.test(url)) return invalid(`Unix sockets are not supported: ${EXPECTED}`);
  if (!url.includes('://')) return invalid(`the scheme is missing: ${EXPECTED}`);
  const hasDelimiterInLogin = /:\/\/[^/?#]*[/?#].*@/.test(url);
  return invalid(hasDelimiterInLogin ? `${EXPECTED}; ${ENCODE_LOGIN}` : EXPECTED);
}

function invalid(detail: string): Fault {
  return new Fault('invalid_argument', detail, { reason: 'redis_url_invalid' });
}
