/** The processes of the `live` benchmark: one broker, and one gateway whose memory can be inspected. */
import { once } from 'node:events';
import { mkdtempSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { ChildApp } from '@ringwatch/testing';
import { WebSocket } from 'ws';
import { appMain } from '../src/system.ts';

const SOCKETS_MAX = '20000';
const SERIES = 50;
/** Twice the gateway's tick rate, so that every tick has an update. */
const REPORT_EVERY_MS = 50;

export interface LiveSystem {
  readonly broker: ChildApp;
  readonly gateway: ChildApp;
}

export async function startSystem(...gatewayFlags: string[]): Promise<LiveSystem> {
  const folder = mkdtempSync(join(tmpdir(), 'ringwatch-live-'));
  const broker = await ChildApp.start({
    main: appMain('broker'),
    args: ['--http-port', '0', '--grpc-port', '0', '--data-dir', join(folder, 'broker')],
  });
  const limits = ['--sockets-max', SOCKETS_MAX, '--sockets-per-address-max', SOCKETS_MAX];
  const wiring = ['--http-port', '0', '--brokers', broker.grpc, '--data-dir', join(folder, 'gateway')];
  const gateway = await ChildApp.start({
    main: appMain('visualization-gateway'),
    under: ['env', 'NODE_OPTIONS=--inspect=127.0.0.1:0'],
    args: [...wiring, ...limits, ...gatewayFlags],
  });
  return { broker, gateway };
}

/** A report of SERIES random values with `digits` significant digits. */
export function reportOf(hostId: string, digits: number, intervalMs = 1_000): object {
  const values = Array.from({ length: SERIES }, (_, i) => [`m${i}`, Number(Math.random().toFixed(digits))]);
  return { hostId, timestamp: Date.now() / 1_000, intervalMs, metrics: Object.fromEntries(values) };
}

/** Sends a batch of reports every `everyMs` for `durationMs`. */
export async function sendReports(
  { broker }: LiveSystem,
  durationMs: number,
  batchOf: (round: number) => readonly object[],
  everyMs = REPORT_EVERY_MS,
): Promise<void> {
  const startMs = performance.now();
  for (let round = 0; performance.now() < startMs + durationMs; round++) {
    const response = await fetch(`${broker.http}/api/v1/reports`, {
      method: 'POST',
      headers: { 'content-type': 'application/json' },
      body: JSON.stringify(batchOf(round)),
    });
    const body = await response.text();
    if (!response.ok) throw new Error(`the broker rejected a batch with status ${response.status}: ${body}`);
    await sleep(Math.max(1, startMs + (round + 1) * everyMs - performance.now()));
  }
}

/** The gateway's memory after a full garbage collection, which the V8 inspector forces. */
export async function retainedMemory({ gateway }: LiveSystem): Promise<NodeJS.MemoryUsage> {
  const inspector = inspectors.get(gateway) ?? new WebSocket(inspectorUrl(gateway));
  if (!inspectors.has(gateway)) await once(inspector, 'open');
  inspectors.set(
    gateway,
    inspector.on('error', () => inspector.terminate()),
  );
  const call = async (method: string, params: object = {}): Promise<string> => {
    inspector.send(JSON.stringify({ id: 1, method, params }));
    return String((await once(inspector, 'message'))[0]);
  };
  await call('HeapProfiler.collectGarbage');
  const text = await call('Runtime.evaluate', { expression: 'process.memoryUsage()', returnByValue: true });
  return (JSON.parse(text) as { result: { result: { value: NodeJS.MemoryUsage } } }).result.result.value;
}

const inspectors = new WeakMap<ChildApp, WebSocket>();

function inspectorUrl({ lines }: ChildApp): string {
  const url = /Debugger listening on (\S+)/.exec(lines.join('\n'))?.[1];
  if (url === undefined) throw new Error('the gateway did not log the address of its inspector');
  return url;
}

export function percentile(values: readonly number[], share: number): number {
  return values.toSorted((a, b) => a - b)[Math.ceil(values.length * share) - 1] ?? Number.NaN;
}

/** Prints one figure, and its ratio to a target or baseline in the same unit. */
export function print(name: string, value: number, unit: string, against?: number): void {
  if (!Number.isFinite(value)) throw new Error(`the benchmark has no samples for "${name}"`);
  const round = (number: number): number => Number(number.toPrecision(3));
  const compared = against === undefined ? {} : { against: round(against), ratio: round(value / against) };
  console.log(JSON.stringify({ bench: 'live', name, value: round(value), unit, ...compared }));
}
