/** The URLs of Redis and Consul, as far as the launcher needs to understand them. */

export type ServerKind = 'Redis' | 'Consul';

/** The servers of a Sentinel or Cluster URL. */
export interface RedisGroup {
  readonly kind: 'sentinel' | 'cluster';
  /** A plain Redis URL for each server. */
  readonly servers: readonly string[];
  /** The name of the primary that the Sentinels monitor. */
  readonly primary: string | undefined;
  /** Makes the URL of `host:port` with the group's credentials and options. */
  readonly urlOf: (host: string) => string;
}

const SCHEMES = { Redis: ['redis:', 'rediss:'], Consul: ['http:', 'https:'] };
/** The full grammar is in `libs/internal/storage/redis-client/src/redis-url.ts`. */
const GROUP = /^(rediss?)-(sentinel|cluster):\/\/(?:([^/?#]*)@)?([^@/?#]+?)(\/\d*)?(\?[^#]*)?(?:#(.+))?$/i;
/** A query and the name of a Sentinel primary may contain an at sign. */
const QUERY = /\?[a-z]+(-[a-z]+)+=[^#]*/;
const PRIMARY = /(?<=^rediss?-sentinel:.*)#[^#]*$/i;

export const ENCODE_LOGIN =
  'the user and password need percent-encoding: write # as %23, / as %2F, ? as %3F and % as %25';

export function redisGroupOf(text: string): RedisGroup | undefined {
  const [, scheme, kind, login, hosts = '', database = '', query = '', primary] = GROUP.exec(text) ?? [];
  if (scheme === undefined || (kind === 'sentinel') !== (primary !== undefined)) return undefined;
  const urlOf = (host: string): string =>
    `${scheme}://${login === undefined ? '' : `${login}@`}${host}${database}${query}`;
  const servers = hosts.split(',').map(urlOf);
  if (!servers.every((url) => URL.canParse(url))) return undefined;
  return { kind: kind === 'sentinel' ? 'sentinel' : 'cluster', servers, primary, urlOf };
}

/** @returns the expected form if `text` is not a URL of this kind of server, otherwise undefined. */
export function urlRefusal(kind: ServerKind, text: string): string | undefined {
  if (hasUnencodedLogin(text)) return ENCODE_LOGIN;
  if (kind === 'Redis' && redisGroupOf(text) !== undefined) return undefined;
  const [plain, secure] = SCHEMES[kind].map((scheme) => `${scheme}//`);
  const isUrl = URL.canParse(text) && SCHEMES[kind].includes(new URL(text).protocol) && text.includes('//');
  if (isUrl && new URL(text).hostname !== '') return undefined;
  return `expected ${plain}HOST:PORT or ${secure}HOST:PORT`;
}

/** Such a URL may still parse, with a part of the password as its port or path. */
function hasUnencodedLogin(text: string): boolean {
  const [, login = ''] = /:\/\/(.*)@/s.exec(text.replace(PRIMARY, '').replace(QUERY, '')) ?? [];
  try {
    decodeURIComponent(login);
  } catch {
    return true;
  }
  return /[/?#]/.test(login);
}

/** The URL without user and password, for display. */
export function withoutSecrets(url: string): string {
  const group = redisGroupOf(url);
  if (group !== undefined)
    return `${group.kind} ${group.servers.map((server) => new URL(server).host).join(', ')}`;
  const { protocol, host } = new URL(url);
  return `${protocol}//${host}`;
}

/** The URL without its login and its options. Unlike {@link withoutSecrets}, it names the database. */
export function toAddress(url: string): string {
  return url
    .replace(/\/\/[^/?#]*@/, '//')
    .replace(/\?[^#]*/, '')
    .replace(/\/0?(?=#|$)/, '');
}
