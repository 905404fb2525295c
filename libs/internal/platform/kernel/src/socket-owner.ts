/**
 * Identifies the user at the other end of a loopback connection, from Linux's tables of TCP sockets. The
 * owner is the user who runs this process, or root.
 *
 * 1. Both ends must be established. The kernel lists a closed socket with user 0 and without an inode.
 * 2. The accepting end must be this very socket, because a later connection may reuse its addresses.
 * 3. Reading a table blocks for about 6 ms, so the connections of one turn of the event loop share a reading.
 */
import { existsSync, fstatSync, readFileSync } from 'node:fs';
import { SocketAddress, type Socket } from 'node:net';
import { endianness } from 'node:os';
import { isLoopback } from './address.ts';

/** The gRPC metadata key with which a process without a certificate declares that it is part of ringwatch. */
export const MEMBER_METADATA = 'ringwatch-member';

const IPV4_TABLE = '/proc/net/tcp';
const IPV6_TABLE = '/proc/net/tcp6';
const TABLES = [IPV4_TABLE, IPV6_TABLE];
const ESTABLISHED = '01';
const ROOT_UID = 0;
const MAPPED_PREFIX = /^::ffff:(?=\d+\.)/;

/** An accepted connection. */
export interface AcceptedConnection extends Pick<
  Socket,
  'localAddress' | 'localPort' | 'remoteAddress' | 'remotePort'
> {
  readonly inode: number;
}

const peerUids = new WeakMap<Socket, number | undefined>();
/** The latest reading of this turn. It is not kept longer, because the kernel reuses inodes. */
let recentTables = '';

/** Whether this system can identify the user of a connection. */
export function hasSocketOwners(): boolean {
  return TABLES.some((path) => existsSync(path));
}

/** Whether the owner has opened an accepted connection. The first call for a socket reads the tables. */
export function isOwnerSocket(socket: Socket): boolean {
  const uid = peerUids.getOrInsertComputed(socket, readPeerUid);
  return uid !== undefined && (uid === ROOT_UID || uid === process.geteuid?.());
}

/** Whether another user has connected to a loopback address. False where users cannot be identified. */
export function isOtherUserSocket(socket: Socket): boolean {
  // A client can choose any address of the machine as its source, so only the destination counts.
  return isToLoopback(socket) && hasSocketOwners() && !isOwnerSocket(socket);
}

/** A socket that has been reset has no address. */
function isToLoopback({ localAddress }: Socket): boolean {
  return localAddress === undefined || isLoopback(unmap(localAddress));
}

function readPeerUid(socket: Socket): number | undefined {
  const { localAddress, localPort, remoteAddress, remotePort } = socket;
  const { fd = -1 } = (socket as { readonly _handle?: { readonly fd?: number } | null })._handle ?? {};
  if (fd < 0 || !isToLoopback(socket)) return undefined;
  const connection = { localAddress, localPort, remoteAddress, remotePort, inode: fstatSync(fd).ino };
  const find = (tables: string): number | undefined => findPeerUid(tables, connection);
  return (
    find(recentTables) ??
    find(readTables([localAddress?.includes(':') ? IPV6_TABLE : IPV4_TABLE])) ??
    find(readTables(TABLES)) ??
    // A table is read in pages, so a row is skipped if its neighbour closes between two of them.
    find(readTables(TABLES))
  );
}

function readTables(paths: readonly string[]): string {
  recentTables = paths.map((path) => (existsSync(path) ? readFileSync(path, 'latin1') : '')).join('');
  setImmediate(() => (recentTables = ''));
  return recentTables;
}

/** Returns the user id of the connecting end. @param tables the text of `/proc/net/tcp` and `tcp6`. */
export function findPeerUid(tables: string, connection: AcceptedConnection): number | undefined {
  const { localAddress, localPort, remoteAddress, remotePort = 0, inode } = connection;
  if (localAddress === undefined || remoteAddress === undefined) return undefined;
  const server = `${unmap(localAddress)} ${localPort}`;
  const client = `${unmap(remoteAddress)} ${remotePort}`;
  const clientPort = `:${remotePort.toString(16).toUpperCase().padStart(4, '0')} `;
  const rows = tables
    .split('\n')
    .filter((line) => line.includes(clientPort))
    .map(parseRow)
    .filter((row) => row.state === ESTABLISHED && row.inode !== 0);
  const isOpen = rows.some((row) => row.local === server && row.remote === client && row.inode === inode);
  return isOpen ? rows.find((row) => row.local === client && row.remote === server)?.uid : undefined;
}

function parseRow(line: string) {
  const [, local = '', remote = '', state, , , , uid, , inode] = line.trim().split(/\s+/);
  return { local: parseEnd(local), remote: parseEnd(remote), state, uid: Number(uid), inode: Number(inode) };
}

/** The kernel prints an address as 32-bit words in the machine's byte order: `0100007F:1BBD`. */
function parseEnd(text: string): string {
  const [words = '', port = ''] = text.split(':');
  const bytes = Buffer.from(words, 'hex');
  if (endianness() === 'LE') bytes.swap32();
  const address = bytes.length === 4 ? bytes.join('.') : formatIpv6(bytes);
  return `${unmap(address)} ${Number.parseInt(port, 16)}`;
}

function formatIpv6(bytes: Buffer): string {
  const address = bytes.toString('hex').replaceAll(/.{4}(?!$)/g, '$&:');
  return new SocketAddress({ address, family: 'ipv6' }).address;
}

function unmap(address: string): string {
  return address.replace(MAPPED_PREFIX, '');
}
