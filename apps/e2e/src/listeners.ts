/** Lists the TCP ports that a process listens on according to the kernel, and the TLS versions of each. */
import { readdirSync, readFileSync, readlinkSync } from 'node:fs';
import { connect, type SecureVersion } from 'node:tls';

const LISTEN = '0A';
/** The handshake errors of a listener that does not use TLS. */
const PLAIN = /WRONG_VERSION_NUMBER|PACKET_LENGTH_TOO_LONG/;

/**
 * Returns one sorted line per listening port: `grpc: TLS 1.3 only`, `http: plain`, or the results of both
 * handshakes.
 * @param addresses addresses by name; any other port is `unnamed`.
 */
export async function listenersOf(
  pid: number,
  addresses: Readonly<Record<string, string>>,
): Promise<readonly string[]> {
  const lines = portsOf(pid).map(async (port) => {
    const [name] = Object.entries(addresses).find(([, at]) => at.endsWith(`:${port}`)) ?? ['unnamed'];
    const [older, newer] = await Promise.all([handshake(port, 'TLSv1.2'), handshake(port, 'TLSv1.3')]);
    if (PLAIN.test(older) && PLAIN.test(newer)) return `${name}: plain`;
    const isStrict = older === 'ERR_SSL_TLSV1_ALERT_PROTOCOL_VERSION' && newer === 'TLSv1.3';
    return `${name}: ${isStrict ? 'TLS 1.3 only' : `${older}, ${newer}`}`;
  });
  return (await Promise.all(lines)).toSorted();
}

function portsOf(pid: number): readonly number[] {
  const open = new Set(readdirSync(`/proc/${pid}/fd`).map((fd) => linkOf(`/proc/${pid}/fd/${fd}`)));
  const tables = readdirSync(`/proc/${pid}/net`).filter((name) => name === 'tcp' || name === 'tcp6');
  const rows = tables.flatMap((name) => readFileSync(`/proc/${pid}/net/${name}`, 'utf8').split('\n'));
  const ports = rows.flatMap((row) => {
    const { 1: local = '', 3: state, 9: inode } = row.trim().split(/\s+/);
    return state === LISTEN && open.has(`socket:[${inode}]`) ? [Number.parseInt(local.slice(-4), 16)] : [];
  });
  // A table that changes while it is read may repeat a row.
  return [...new Set(ports)];
}

/** Empty for a descriptor that was closed meanwhile. */
function linkOf(path: string): string {
  try {
    return readlinkSync(path);
  } catch {
    return '';
  }
}

/** Returns the negotiated version, or the error code. */
function handshake(port: number, version: SecureVersion): Promise<string> {
  const versions = { minVersion: version, maxVersion: version };
  const socket = connect({ host: '127.0.0.1', port, rejectUnauthorized: false, ...versions });
  return new Promise<string>((resolve) => {
    socket.once('secureConnect', () => resolve(String(socket.getProtocol())));
    socket.on('error', ({ code }: NodeJS.ErrnoException) => resolve(String(code)));
  }).finally(() => socket.destroy());
}
