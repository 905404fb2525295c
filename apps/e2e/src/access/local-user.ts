/** Acts as another user of this machine. Only root can do that. */
import { spawn, spawnSync, type ChildProcess } from 'node:child_process';
import { once } from 'node:events';
import { Client, Metadata, status, type ChannelCredentials } from '@grpc/grpc-js';

export const IS_ROOT = process.geteuid?.() === 0;
export const NOBODY = 65_534;
const CALL_TIMEOUT_MS = 2_000;

/** Reads a port from each message, and responds with the port of a relay to it. */
const RELAY = `
process.on('disconnect', () => process.exit());
process.on('message', (port) => {
  const server = net.createServer((near) => {
    const far = net.connect(port, '127.0.0.1');
    stream.pipeline(near, far, near, () => undefined);
  });
  server.listen(0, '127.0.0.1', () => process.send(server.address().port));
});`;

/** A user's relays let a test's ordinary clients connect with that user's id. */
export class LocalUser implements Disposable {
  readonly #identity: { uid: number; gid: number; cwd: string; env: NodeJS.ProcessEnv };
  readonly #relay: ChildProcess;

  constructor(uid: number) {
    this.#identity = { uid, gid: uid, cwd: '/', env: { PATH: process.env['PATH'] } };
    const stdio = ['ignore', 'inherit', 'inherit', 'ipc'] as const;
    this.#relay = spawn(process.execPath, ['-e', RELAY], { ...this.#identity, stdio: [...stdio] });
  }

  /** Returns the URL or `host:port` with the port of a new relay. Await each call before the next. */
  async reach(address: string): Promise<string> {
    const [, port = ''] = /:(\d+)\/?$/.exec(address) ?? [];
    this.#relay.send(Number(port));
    const [relayed] = (await once(this.#relay, 'message')) as [number];
    return address.replace(/:\d+\/?$/, `:${relayed}`);
  }

  /** Runs a program as this user, and returns its exit code and all its output. */
  run(program: string, ...args: readonly string[]): { status: number | null; output: string } {
    const {
      status: code,
      stdout,
      stderr,
    } = spawnSync(program, args, { ...this.#identity, encoding: 'utf8' });
    return { status: code, output: `${stdout}${stderr}` };
  }

  [Symbol.dispose](): void {
    this.#relay.kill();
  }
}

/** Calls any kind of rpc with an empty message, on a new connection. Resolves with the name of the status. */
export function callRpc(
  address: string,
  path: string,
  credentials: ChannelCredentials,
  headers: Readonly<Record<string, string>> = {},
): Promise<string> {
  const client = new Client(address, credentials, { 'grpc.use_local_subchannel_pool': 1 });
  const metadata = new Metadata();
  for (const [key, value] of Object.entries(headers)) metadata.set(key, value);
  const same = (bytes: Buffer): Buffer => bytes;
  const options = { deadline: Date.now() + CALL_TIMEOUT_MS };
  const call = client.makeServerStreamRequest(path, same, same, Buffer.alloc(0), metadata, options);
  return new Promise<string>((resolve) => {
    call.on('data', () => resolve('OK'));
    call.on('error', () => undefined);
    call.on('status', ({ code }) => resolve(status[code]));
  }).finally(() => {
    call.cancel();
    client.close();
  });
}
