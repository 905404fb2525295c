/** The WebSocket figures of the `live` benchmark: CPU per frame, and memory per viewer. */
import { once } from 'node:events';
import { setTimeout as sleep } from 'node:timers/promises';
import { fileURLToPath } from 'node:url';
import { encodeFrame, type HostFilter } from '@ringwatch/live';
import { ChildApp } from '@ringwatch/testing';
import { WebSocket } from 'ws';
import { percentile, print, reportOf, retainedMemory, sendReports, type LiveSystem } from './live-system.ts';
import { cpuMsOf } from '../src/process-usage.ts';

const ACTIVE_SHARE = 0.05;
const CONNECTS_IN_FLIGHT = 100;
const ROUNDS = 5;
const SETTLE_MS = 1_000;
const STALLED_VIEWERS = 20;
/** A batch of these hosts is 50 KB. The load must first fill the kernel's socket buffers, of some MB. */
const FLOOD = { hosts: 50, everyMs: 100, durationMs: 20_000 };
const TARGETS = { idleKb: 40, stalledMib: 1.5 };

/** Opens `count` sockets. With `filterOf`, each subscribes and has received its snapshot on return. */
async function connect(
  app: ChildApp,
  count: number,
  filterOf?: (index: number) => HostFilter,
): Promise<WebSocket[]> {
  const open = async (index: number): Promise<WebSocket> => {
    const socket = new WebSocket(`${app.http.replace('http', 'ws')}/live`);
    socket.on('error', () => socket.terminate());
    await once(socket, filterOf === undefined ? 'open' : 'message');
    if (filterOf === undefined) return socket;
    socket.send(encodeFrame({ type: 'subscribe', id: 'bench', hosts: filterOf(index) }));
    await frameWith(socket, '"complete":true');
    return socket;
  };
  const sockets: WebSocket[] = [];
  while (sockets.length < count) {
    const length = Math.min(CONNECTS_IN_FLIGHT, count - sockets.length);
    sockets.push(...(await Promise.all(Array.from({ length }, (_, i) => open(sockets.length + i)))));
  }
  return sockets;
}

function frameWith(socket: WebSocket, text: string): Promise<void> {
  return new Promise((resolve, reject) => {
    const onClose = (code: number): void =>
      reject(new Error(`closed with ${code} before a frame with ${text}`));
    const onMessage = (data: Buffer): void => {
      if (!data.includes(text)) return;
      socket.off('message', onMessage).off('close', onClose);
      resolve();
    };
    socket.on('message', onMessage).once('close', onClose);
  });
}

export async function measureViewers(system: LiveSystem, viewers: number, roundMs: number): Promise<void> {
  const activeCount = Math.ceil(viewers * ACTIVE_SHARE);
  const active = await connect(system.gateway, activeCount, () => ({ ids: ['active'] }));
  const before = await retainedMemory(system);
  const idle = await connect(system.gateway, viewers - activeCount, () => ({ ids: ['silent'] }));
  const after = await retainedMemory(system);
  const idleKb = (after.rss - before.rss) / idle.length / 1e3;
  print('resident memory per idle viewer', idleKb, 'KB', TARGETS.idleKb);
  await measureCpu(system, active, roundMs);
  for (const socket of [...active, ...idle]) socket.terminate();
}

/** Alternates between the gateway and the bare loop, which sends the same frame to as many sockets. */
async function measureCpu(system: LiveSystem, active: readonly WebSocket[], roundMs: number): Promise<void> {
  const bare = await ChildApp.start({ main: fileURLToPath(new URL('./bare-ws-loop.ts', import.meta.url)) });
  const bareSockets = await connect(bare, active.length);
  let frames = 0;
  let latest: Buffer = Buffer.alloc(0);
  for (const socket of [...active, ...bareSockets]) socket.on('message', () => frames++);
  active[0]?.on('message', (data: Buffer) => (latest = data));
  const microsPerFrame = async (pid: number, load: () => Promise<void>): Promise<number> => {
    const [cpuBefore, framesBefore] = [cpuMsOf(pid), frames];
    await load();
    return ((cpuMsOf(pid) - cpuBefore) * 1_000) / (frames - framesBefore);
  };
  const loadGateway = (): Promise<void> => sendReports(system, roundMs, () => [reportOf('active', 6)]);
  const loadBare = async (): Promise<void> => {
    bareSockets[0]?.send(latest);
    await sleep(roundMs);
    bareSockets[0]?.send('');
  };
  const rounds: { gateway: number; bare: number }[] = [];
  for (let round = 0; round <= ROUNDS; round++) {
    const gateway = await microsPerFrame(system.gateway.pid, loadGateway);
    await sleep(SETTLE_MS / 4);
    rounds.push({ gateway, bare: await microsPerFrame(bare.pid, loadBare) });
    await sleep(SETTLE_MS / 4);
  }
  const median = (side: 'gateway' | 'bare'): number =>
    percentile(
      rounds.slice(1).map((round) => round[side]),
      0.5,
    ); // The first round warms up.
  print('CPU per frame, compared with a bare ws loop', median('gateway'), 'µs', median('bare'));
  await bare.stop();
}

/** Each stalled viewer has a filter of its own, so that the viewers share no buffers. */
export async function measureStalled(system: LiveSystem): Promise<void> {
  const sockets = await connect(system.gateway, STALLED_VIEWERS, (i) => ({ globs: ['flood-*', `own-${i}`] }));
  for (const socket of sockets) socket.pause();
  const batch = (): object[] => Array.from({ length: FLOOD.hosts }, (_, i) => reportOf(`flood-${i}`, 17));
  await sendReports(system, FLOOD.durationMs, batch, FLOOD.everyMs);
  await sleep(SETTLE_MS);
  const stalled = await retainedMemory(system);
  // Skipped reports prove that each viewer was still connected, and that its buffer was full.
  const drained = sockets.map((socket) => frameWith(socket, '"skipped"'));
  for (const socket of sockets) socket.resume();
  const timeout = sleep(30_000, 'timeout', { ref: false });
  if ((await Promise.race([Promise.all(drained), timeout])) === 'timeout') {
    throw new Error('the load did not fill the socket buffers of the stalled viewers');
  }
  for (const socket of sockets) socket.terminate();
  await sleep(SETTLE_MS);
  const freed = await retainedMemory(system);
  const bytes = stalled.heapUsed + stalled.external - freed.heapUsed - freed.external;
  print('heap and buffers per stalled viewer', bytes / sockets.length / 2 ** 20, 'MiB', TARGETS.stalledMib);
}
