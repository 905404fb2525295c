// Asks a named Redis or Consul whether it is one and takes us, before anything is started: in its own words
// where it refuses.
//
// 1. What may pass by itself (nothing listens, LOADING, no leader yet) is tried again for 5 s; a refusal ends
//    the wait at once.
// 2. No user, password or token is ever part of an answer.
import { readFileSync } from 'node:fs';
import { connect } from 'node:net';
import { connect as connectTls } from 'node:tls';

const PATIENCE_MS = 5_000;
const ATTEMPT_MS = 1_500;
const INTERVAL_MS = 200;
const WORDS_CHARS_MAX = 200;
const REPLY_BYTES_MAX = 64 * 1024;
/** As `libs/redis-client/src/server-info.ts`; a spec compares the two. */
export const REDIS_VERSION_MIN = [6, 2];

const SCHEMES = { Redis: ['redis:', 'rediss:'], Consul: ['http:', 'https:'] };
/** Several servers of Redis: the whole grammar is that of `libs/redis-client/src/redis-url.ts`. */
const GROUP = /^(rediss?)-(sentinel|cluster):\/\/(?:([^@/?#]*)@)?([^@/?#]+?)(\/\d*)?(\?[^#]*)?(?:#(.+))?$/i;

/** `{ kind, servers, primary? }` of a URL that names several servers of Redis, each of them by a URL. */
export function redisGroupOf(text) {
  const [, scheme, kind, login, hosts, database = '', query = '', primary] = GROUP.exec(text) ?? [];
  if (scheme === undefined || (kind === 'sentinel') !== (primary !== undefined)) return undefined;
  const urlOf = (host) => `${scheme}://${login === undefined ? '' : `${login}@`}${host}${database}${query}`;
  const servers = hosts.split(',').map(urlOf);
  return servers.every((url) => URL.canParse(url)) ? { kind, servers, primary, urlOf } : undefined;
}

/** Why `text` is no URL of a server of this kind, or undefined. */
export function urlRefusal(kind, text) {
  if (kind === 'Redis' && redisGroupOf(text) !== undefined) return undefined;
  const [plain, secure] = SCHEMES[kind].map((scheme) => `${scheme}//`);
  const isOne = URL.canParse(text) && SCHEMES[kind].includes(new URL(text).protocol) && text.includes('//');
  if (isOne && new URL(text).hostname !== '') return undefined;
  return `expected ${plain}HOST:PORT or ${secure}HOST:PORT`;
}

/**
 * Undefined when the server answers as it should; else what is wrong, as the rest of "Redis at redis://… ".
 * @param options.token ACL token of Consul, or undefined
 */
export async function serverRefusal(kind, text, { token } = {}) {
  const group = kind === 'Redis' ? redisGroupOf(text) : undefined;
  const ask = () => {
    if (group !== undefined) return askGroup(group);
    return kind === 'Redis' ? askRedis(new URL(text)) : askConsul(new URL(text), token);
  };
  const untilMs = performance.now() + PATIENCE_MS;
  for (;;) {
    const { passing, refusal } = await ask();
    if (refusal === undefined || !passing || performance.now() > untilMs) return refusal;
    await new Promise((done) => setTimeout(done, INTERVAL_MS));
  }
}

const SCHEME_OF = { cluster: 'redis-cluster://', sentinel: 'redis-sentinel://' };
const refused = (refusal) => ({ passing: false, refusal });
const passing = (refusal) => ({ passing: true, refusal });

/** The answer of the first server that takes us, or that of the last one. */
async function askGroup({ kind, servers, primary, urlOf }) {
  let answer;
  for (const server of servers) {
    answer = kind === 'cluster' ? await askRedis(new URL(server), kind) : await askSentinel(server);
    if (answer.refusal === undefined) break;
  }
  return answer;

  async function askSentinel(server) {
    const question = ['SENTINEL', 'GET-MASTER-ADDR-BY-NAME', primary];
    // The password is that of the primary.
    const sentinel = Object.assign(new URL(server), { username: '', password: '' });
    const replies = await redisReplies(sentinel, [question]).catch((error) => error);
    if (replies instanceof Error) return passing(`does not answer (${replies.message})`);
    const [found, host, port] = replies;
    if (found.startsWith('-')) return refused(`says: ${words(found.slice(1))}`);
    return host === undefined
      ? refused(`knows no primary ${words(primary)}`)
      : askRedis(new URL(urlOf(`${host}:${port}`)));
  }
}

async function askRedis(named, wantedMode = 'standalone') {
  let url;
  try {
    url = withPassword(named);
  } catch (error) {
    return refused(`has no password: ${error.message}`);
  }
  const auth = url.password === '' ? [] : [['AUTH', ...credentialsOf(url)]];
  const database = url.pathname.slice(1);
  const select = database === '' ? [] : [['SELECT', database]];
  let replies;
  try {
    replies = await redisReplies(url, [...auth, ...select, ['PING'], ['INFO']]);
  } catch (error) {
    return error.isForeign
      ? refused(`is no Redis: it says "${error.message}"`)
      : passing(`does not answer (${error.message})`);
  }
  const info = replies.pop();
  const error = replies.find((reply) => reply.startsWith('-'));
  if (error !== undefined) {
    const said = `says: ${words(error.slice(1))}`;
    return /^-(?:LOADING|BUSY|MASTERDOWN)\b/.test(error) ? passing(said) : refused(said);
  }
  const version = /^redis_version:(\d+)\.(\d+)/m.exec(info)?.slice(1).map(Number);
  const isOld =
    version !== undefined && (version[0] - REDIS_VERSION_MIN[0] || version[1] - REDIS_VERSION_MIN[1]) < 0;
  if (isOld)
    return refused(
      `is version ${version.join('.')}; ringwatch needs ${REDIS_VERSION_MIN.join('.')} or later`,
    );
  return rolePlayed(info, wantedMode);
}

/** Only a standalone server, or a primary, takes what ringwatch writes. */
function rolePlayed(info, wantedMode) {
  const mode = /^redis_mode:(\w+)/m.exec(info)?.[1] ?? wantedMode;
  if (mode !== wantedMode) return refused(`runs as ${mode}: name it by ${SCHEME_OF[mode] ?? 'redis://'}`);
  if (mode === 'cluster') return passing(undefined);
  if (!/^slave_read_only:1/m.test(info)) return passing(undefined);
  const [host, port] = ['host', 'port'].map(
    (field) => new RegExp(`^master_${field}:(.*)`, 'm').exec(info)?.[1],
  );
  // It may be promoted in a moment.
  return passing(`is a read-only replica of ${words(`${host}:${port}`)}`);
}

/** As `libs/redis-client/src/redis-url.ts` has it: the password may be in a file. */
function withPassword(url) {
  const file = url.searchParams.get('password-file');
  if (file !== null) url.password = encodeURIComponent(readFileSync(file, 'utf8').trim());
  return url;
}

/** Whose certificate the server shows is the apps' matter: they verify it. */
function tlsOf({ searchParams }) {
  const read = (name) => (searchParams.has(name) ? readFileSync(searchParams.get(name)) : undefined);
  return { cert: read('cert-file'), key: read('key-file'), rejectUnauthorized: false };
}

function credentialsOf({ username, password }) {
  return [...(username === '' ? [] : [decodeURIComponent(username)]), decodeURIComponent(password)];
}

/** Sends commands and resolves with their replies: see parseReplies. */
function redisReplies(url, commands) {
  const address = { host: url.hostname.replace(/^\[|\]$/g, ''), port: Number(url.port) || 6_379 };
  return new Promise((resolve, reject) => {
    const socket = url.protocol === 'rediss:' ? connectTls({ ...address, ...tlsOf(url) }) : connect(address);
    let received = '';
    const end = (settle, value) => {
      clearTimeout(timer);
      socket.destroy();
      settle(value);
    };
    const timer = setTimeout(() => end(reject, new Error('no answer')), ATTEMPT_MS);
    socket.on('error', (error) => end(reject, error));
    socket.on('close', () => end(reject, new Error('it closed the connection')));
    socket.on('data', (chunk) => {
      received += chunk.toString('latin1');
      if (!/^[+\-$:*%_]/.test(received) || received.length > REPLY_BYTES_MAX) {
        return end(reject, Object.assign(new Error(words(received)), { isForeign: true }));
      }
      const replies = parseReplies(received, commands.length);
      if (replies !== undefined) end(resolve, replies);
    });
    const encoded = commands.map((parts) => {
      const bulks = parts.map((part) => `$${Buffer.byteLength(part)}\r\n${part}\r\n`);
      return `*${parts.length}\r\n${bulks.join('')}`;
    });
    socket.write(encoded.join(''));
  });
}

/**
 * The first `count` replies in `text`, or undefined while they are incomplete: a line each, or the text of a
 * bulk string; behind the line of an array its elements.
 */
function parseReplies(text, count) {
  const replies = [];
  let wanted = count;
  for (let at = 0; replies.length < wanted;) {
    const end = text.indexOf('\r\n', at);
    if (end < 0) return undefined;
    const line = text.slice(at, end);
    at = end + 2;
    if (line.startsWith('*')) wanted += Math.max(0, Number(line.slice(1)));
    if (!line.startsWith('$') || line === '$-1') {
      replies.push(line);
      continue;
    }
    const length = Number(line.slice(1));
    if (text.length < at + length + 2) return undefined;
    replies.push(text.slice(at, at + length));
    at += length + 2;
  }
  return replies;
}

/** Reading a key needs a leader and the token's rights, and only Consul answers with an index. */
async function askConsul(url, token) {
  const headers = token === undefined ? {} : { 'x-consul-token': token };
  if (url.password !== '') {
    headers.authorization = `Basic ${Buffer.from(credentialsOf(url).join(':')).toString('base64')}`;
  }
  const key = new URL(`${url.pathname.replace(/\/+$/, '')}/v1/kv/ringwatch/config/.meta`, url);
  Object.assign(key, { username: '', password: '' });
  let answer;
  try {
    answer = await fetch(key, { headers, signal: AbortSignal.timeout(ATTEMPT_MS), redirect: 'manual' });
  } catch (error) {
    return passing(`does not answer (${error.cause?.message ?? error.message})`);
  }
  const said = words(await answer.text().catch(() => ''));
  const status = `${answer.status}${said === '' ? '' : ` ${said}`}`;
  // Without a leader it answers 500 "No cluster leader"; a foreign server's 5xx may pass as well.
  if (answer.status >= 500) return passing(`says: ${status}`);
  if (answer.status === 403 || answer.status === 401) return refused(`says: ${status}`);
  if (answer.headers.get('x-consul-index') === null) return refused(`is no Consul: it says "${status}"`);
  if (answer.headers.get('x-consul-knownleader') === 'false') return passing('has no leader');
  return passing(undefined);
}

/** The first line of what a server said, short enough for a sentence. */
function words(text) {
  return text
    .split(/[\r\n]/, 1)[0]
    .replace(/\p{Cc}/gu, '') // A foreign server's control characters must not reach the terminal.
    .slice(0, WORDS_CHARS_MAX)
    .trim();
}
