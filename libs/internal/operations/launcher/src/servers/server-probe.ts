/**
 * Checks, before any app starts, that a given Redis or Consul is that kind of server and accepts our
 * credentials. A refusal quotes the server's own message.
 *
 * 1. A transient failure (connection refused, LOADING, no leader yet) is retried for 5 s. A permanent failure
 *    is reported at once.
 * 2. A result never contains a user, password or token.
 */
import { readFileSync } from 'node:fs';
import { connect } from 'node:net';
import { connect as connectTls, type ConnectionOptions } from 'node:tls';
import { formatHostPort, stripBrackets } from '@ringwatch/kernel';
import { probeConsul, type ConsulSecrets } from './consul-probe.ts';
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
import { redisGroupOf, type RedisGroup, type ServerKind } from './server-urls.ts';
import { decodeText } from '@ringwatch/kernel/text';

const RETRY_FOR_MS = 5_000;
const INTERVAL_MS = 200;
const REPLY_BYTES_MAX = 64 * 1024;
/** Equal to the limit in `libs/internal/storage/redis-client/src/server-info.ts`; a spec compares the two. */
export const REDIS_VERSION_MIN = [6, 2] as const;

/** The server replied in a protocol that is not RESP. */
class ForeignReply extends Error {}

/** @returns undefined if the server is usable; otherwise the rest of the sentence "Redis at URL …". */
export async function serverRefusal(
  kind: ServerKind,
  text: string,
  secrets: ConsulSecrets = {},
): Promise<string | undefined> {
  return (await probeServer(kind, text, secrets)).refusal;
}

/** Returns the last attempt. */
export async function probeServer(kind: ServerKind, text: string, secrets: ConsulSecrets): Promise<Attempt> {
  const group = kind === 'Redis' ? redisGroupOf(text) : undefined;
  const ask = (): Promise<Attempt> => {
    if (group !== undefined) return probeGroup(group);
    return kind === 'Redis' ? probeRedis(new URL(text)) : probeConsul(new URL(text), secrets);
  };
  const untilMs = performance.now() + RETRY_FOR_MS;
  for (;;) {
    const attempt = await ask();
    if (!attempt.isTransient || performance.now() > untilMs) return attempt;
    await new Promise((done) => setTimeout(done, INTERVAL_MS));
  }
}

const SCHEME_OF: Readonly<Record<string, string>> = {
  cluster: 'redis-cluster://',
  sentinel: 'redis-sentinel://',
};

/** Returns the first success, or else the last server's failure. */
async function probeGroup({ kind, servers, primary = '', urlOf }: RedisGroup): Promise<Attempt> {
  let answer = ACCEPTED;
  for (const server of servers) {
    answer = kind === 'cluster' ? await probeRedis(new URL(server), kind) : await probeSentinel(server);
    if (answer.refusal === undefined) break;
  }
  return answer;

  async function probeSentinel(server: string): Promise<Attempt> {
    const command = ['SENTINEL', 'GET-MASTER-ADDR-BY-NAME', primary];
    const replies = await askSentinel(new URL(server), command).catch((error: Error) => error);
    if (replies instanceof Error) return failedConnection(replies);
    const [found = '', host, port] = replies;
    if (found.startsWith('-')) return permanent(`returned an error: ${firstLine(found.slice(1))}`);
    return host === undefined
      ? permanent(`does not monitor a primary named ${firstLine(primary)}`)
      : probeRedis(new URL(urlOf(formatHostPort(host, port ?? ''))));
  }
}

/** A Sentinel receives the primary's password only after it has demanded a login. */
async function askSentinel(url: URL, command: readonly string[]): Promise<string[]> {
  const replies = await redisReplies(url, [command]);
  if (!replies[0]?.startsWith('-NOAUTH') || withPassword(url).password === '') return replies;
  const [login = '', ...retried] = await redisReplies(url, [['AUTH', ...credentialsOf(url)], command]);
  return login.startsWith('-') ? [login] : retried;
}

async function probeRedis(named: URL, wantedMode = 'standalone'): Promise<Attempt> {
  let url: URL;
  try {
    url = withPassword(named);
  } catch (error) {
    return permanent(`has an unreadable password file: ${(error as Error).message}`);
  }
  const auth = url.password === '' ? [] : [['AUTH', ...credentialsOf(url)]];
  const database = url.pathname.slice(1);
  const select = database === '' ? [] : [['SELECT', database]];
  let replies: string[];
  try {
    replies = await redisReplies(url, [...auth, ...select, ['PING'], ['INFO']]);
  } catch (error) {
    const { message } = error as Error;
    return error instanceof ForeignReply
      ? permanent(`is not a Redis server: it sent "${message}"`)
      : failedConnection(error as Error);
  }
  const info = replies.pop() ?? '';
  const error = replies.find((reply) => reply.startsWith('-'));
  if (error !== undefined) {
    const said = `returned an error: ${firstLine(error.slice(1))}`;
    return /^-(?:LOADING|BUSY|MASTERDOWN)\b/.test(error) ? transient(said) : permanent(said);
  }
  const version = /^redis_version:(\d+)\.(\d+)/m.exec(info)?.slice(1).map(Number) as
    | [number, number]
    | undefined;
  const isOld =
    version !== undefined && (version[0] - REDIS_VERSION_MIN[0] || version[1] - REDIS_VERSION_MIN[1]) < 0;
  if (isOld)
    return permanent(
      `is version ${version.join('.')}; ringwatch needs ${REDIS_VERSION_MIN.join('.')} or later`,
    );
  return checkRole(info, wantedMode);
}

/** The server must run in the mode that the URL names, and must accept writes. */
function checkRole(info: string, wantedMode: string): Attempt {
  // Valkey names the field server_mode.
  const mode = /^(?:redis|server)_mode:(\w+)/m.exec(info)?.[1] ?? wantedMode;
  if (mode !== wantedMode)
    return permanent(`runs in ${mode} mode; use the scheme ${SCHEME_OF[mode] ?? 'redis://'}`);
  if (mode === 'cluster') return ACCEPTED;
  if (!/^slave_read_only:1/m.test(info)) return ACCEPTED;
  const [host, port] = ['host', 'port'].map(
    (field) => new RegExp(`^master_${field}:(.*)`, 'm').exec(info)?.[1],
  );
  // It may be promoted in a moment.
  return transient(`is a read-only replica of ${firstLine(formatHostPort(host ?? '', port ?? ''))}`);
}

/** The password may be in a file, as in `libs/internal/storage/redis-client/src/redis-url.ts`. */
function withPassword(url: URL): URL {
  const file = url.searchParams.get('password-file');
  if (file !== null)
    url.password = encodeURIComponent(decodeText(readFileSync(file), { source: file }).trim());
  return url;
}

/** The probe does not verify the server's certificate; the apps do. */
function tlsOf({ searchParams }: URL): ConnectionOptions {
  const read = (name: string): Buffer | undefined => {
    const path = searchParams.get(name);
    return path === null ? undefined : readFileSync(path);
  };
  return { cert: read('cert-file'), key: read('key-file'), rejectUnauthorized: false };
}

/** Sends commands and resolves with their replies: see parseReplies. */
export function redisReplies(url: URL, commands: readonly (readonly string[])[]): Promise<string[]> {
  const address = { host: stripBrackets(url.hostname), port: Number(url.port) || 6_379 };
  return new Promise((resolve, reject) => {
    const socket = url.protocol === 'rediss:' ? connectTls({ ...address, ...tlsOf(url) }) : connect(address);
    let received = '';
    const end = <T>(settle: (value: T) => void, value: T): void => {
      clearTimeout(timer);
      socket.destroy();
      settle(value);
    };
    const timer = setTimeout(() => end(reject, new Error('timed out')), ATTEMPT_MS);
    socket.on('error', (error) => end(reject, error));
    socket.on('close', () => end(reject, new Error('it closed the connection')));
    socket.on('data', (chunk: Buffer) => {
      received += chunk.toString('latin1');
      if (!/^[+\-$:*%_]/.test(received) || received.length > REPLY_BYTES_MAX) {
        return end(reject, new ForeignReply(firstLine(received)));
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
 * bulk string. An array's elements follow its header line.
 */
function parseReplies(text: string, count: number): string[] | undefined {
  const replies: string[] = [];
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
