import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { readFileSync } from 'node:fs';
import { connect, createServer, type AddressInfo, type Socket } from 'node:net';
import { endianness, networkInterfaces } from 'node:os';
import { describe, expect, onTestFinished, test, vi } from 'vitest';
import { findPeerUid, hasSocketOwners, isOtherUserSocket, isOwnerSocket } from './socket-owner.ts';

vi.mock('node:fs', { spy: true });

const NOBODY = 65_534;
const hasIpv6 = Object.values(networkInterfaces()).some((all) =>
  all?.some(({ address }) => address === '::1'),
);

async function accept(host: string, dial: (port: number) => void): Promise<Socket> {
  const server = createServer({ allowHalfOpen: true }).listen(0, host);
  await once(server, 'listening');
  dial((server.address() as AddressInfo).port);
  const [socket] = (await once(server, 'connection')) as [Socket];
  server.close();
  onTestFinished(() => void socket.destroy());
  return socket;
}

describe.runIf(hasSocketOwners())('on real connections', () => {
  test.for([
    ['127.0.0.1', '127.0.0.1'],
    ['127.0.0.1', '::ffff:127.0.0.1'],
    ['::ffff:127.0.0.1', '127.0.0.1'],
    ['::1', '::1'],
  ] as const)('a listener on %s knows its own user, who connects to %s', async ([host, target], { skip }) => {
    skip(!hasIpv6 && `${host}${target}`.includes(':'));
    const socket = await accept(host, (port) => connect(port, target).resume());
    expect(isOwnerSocket(socket)).toBe(true);
    expect(isOtherUserSocket(socket)).toBe(false);
  });

  test('a burst of connections shares a reading of the tables', async () => {
    const dial = () => accept('127.0.0.1', (port) => connect(port, '127.0.0.1').resume());
    const sockets = await Promise.all(Array.from({ length: 50 }, dial));
    vi.mocked(readFileSync).mockClear();
    expect(sockets.filter(isOwnerSocket)).toHaveLength(50);
    // A reading can skip a row while other programs close sockets.
    expect(vi.mocked(readFileSync).mock.calls.length).toBeLessThan(10);
  });

  test('a client that has closed its socket is not the owner', async () => {
    const socket = await accept('127.0.0.1', (port) => {
      const client = connect(port, '127.0.0.1', () => client.destroy());
    });
    await once(socket.resume(), 'end');
    expect(isOwnerSocket(socket)).toBe(false);
  });

  test.runIf(process.geteuid?.() === 0)('another user is not the owner', async () => {
    const socket = await accept('127.0.0.1', (port) => {
      const script = `net.connect(${port}, '127.0.0.1').resume()`;
      spawn(process.execPath, ['-e', script], { uid: NOBODY, gid: NOBODY, cwd: '/', env: {} });
    });
    expect(isOwnerSocket(socket)).toBe(false);
    expect(isOtherUserSocket(socket)).toBe(true);
  });
});

describe.runIf(endianness() === 'LE')('in a table', () => {
  const SERVER = '0100007F:1BBD';
  const CLIENT = '0100007F:C350';
  const ends = {
    localAddress: '127.0.0.1',
    localPort: 7_101,
    remoteAddress: '127.0.0.1',
    remotePort: 50_000,
  };
  const row = (local: string, remote: string, { state = '01', uid = 0, inode = 9 } = {}): string =>
    `   1: ${local} ${remote} ${state} 00000000:00000000 00:00000000 00000000  ${uid}        0 ${inode} 1\n`;
  const accepted = row(SERVER, CLIENT, { inode: 7 });
  const find = (...rows: string[]): number | undefined => findPeerUid(rows.join(''), { ...ends, inode: 7 });

  test('the row of the connecting end has the user', () => {
    expect(find(accepted, row(CLIENT, SERVER, { uid: 1_000 }))).toBe(1_000);
  });

  test.for([
    ['is in TIME_WAIT', row(CLIENT, SERVER, { state: '06', inode: 0 })],
    ['is closing', row(CLIENT, SERVER, { state: '04' })],
    ['has no inode', row(CLIENT, SERVER, { inode: 0 })],
    ['has another source address', row('0200007F:C350', SERVER)],
    ['has another destination address', row(CLIENT, '0200007F:1BBD')],
    ['has another destination port', row(CLIENT, '0100007F:1BBE')],
  ] as const)("root's socket counts for nothing if it %s", ([, other]) => {
    expect(find(accepted, other)).toBeUndefined();
  });

  test('a later connection with the same addresses counts for nothing', () => {
    expect(find(row(SERVER, CLIENT, { inode: 8 }), row(CLIENT, SERVER))).toBeUndefined();
  });
});
