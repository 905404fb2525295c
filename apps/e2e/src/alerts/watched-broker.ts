/** A broker with the built-in rules, and the means by which senders and operators reach it. */
import { execFile } from 'node:child_process';
import { once } from 'node:events';
import { mkdtempSync } from 'node:fs';
import type { AddressInfo, Server as NetServer } from 'node:net';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { ChildApp } from '@ringwatch/testing';
import { freePort, startRedis, type Server } from '../../../../tools/services/index.mjs';
import { encodeWriteRequest, type WrittenSeries } from '../prometheus/remote-write.ts';
import { appMain } from '../system.ts';

export interface Health {
  readonly healthy: boolean;
  readonly problems: readonly string[];
  readonly warnings: readonly string[];
}

/** A loss in the table of losses.full.e2e.spec.ts. */
export interface Row {
  readonly when: string;
  readonly warning: RegExp;
  /** Returns the remedy, unless the alert only ends some minutes after the last loss. */
  readonly provoke: (system: WatchedBroker) => Promise<(() => unknown) | void>;
}

export function runCli(
  broker: string,
  ...args: readonly string[]
): Promise<{ readonly code: number; readonly output: string }> {
  return new Promise((resolve) => {
    execFile(process.execPath, [appMain('cli'), '--broker', broker, ...args], (error, stdout, stderr) =>
      resolve({ code: Number(error?.code ?? 0), output: stdout + stderr }),
    );
  });
}

export class WatchedBroker {
  readonly folder = mkdtempSync(join(tmpdir(), 'ringwatch-losses-'));
  broker!: ChildApp;
  #configSync: ChildApp | undefined;
  #grpcPort: number | undefined;
  readonly #cleanups: (() => unknown)[] = [];

  /** The flag with which a process follows the config-sync of {@link configure}. */
  get consulFlags(): string[] {
    return this.#configSync === undefined ? [] : [`--consul-url=${this.#configSync.http}`];
  }

  /** Starts the broker, or restarts it with other flags. */
  async start(...flags: readonly string[]): Promise<void> {
    if (this.#grpcPort !== undefined) await this.broker.stop();
    this.#grpcPort ??= await freePort();
    const own = [`--grpc-port=${this.#grpcPort}`, '--process-name=only', '--partitions=2'];
    this.broker = await this.startApp('broker', ...own, ...this.consulFlags, ...flags);
  }

  async startApp(app: string, ...flags: readonly string[]): Promise<ChildApp> {
    const port = flags.some((flag) => flag.startsWith('--http-port')) ? [] : ['--http-port=0'];
    const args = [...port, `--data-dir=${join(this.folder, app)}`, ...flags];
    const child = await ChildApp.start({ main: appMain(app), args });
    this.onClose(() => child.kill());
    return child;
  }

  /** @returns the server's `host:port`. */
  async listen(server: NetServer): Promise<string> {
    await once(server.listen(0, '127.0.0.1'), 'listening');
    this.onClose(() => server.close());
    return `127.0.0.1:${(server.address() as AddressInfo).port}`;
  }

  async startRedis(port?: number): Promise<Server> {
    const redis = await startRedis({ port });
    if (redis.reason !== undefined) throw new Error(redis.reason);
    this.onClose(() => redis.kill());
    return redis;
  }

  /** Creates a document. The first call starts config-sync, and must precede {@link start}. */
  async configure(path: string, document: object): Promise<void> {
    this.#configSync ??= await this.startApp('config-sync', '--grpc-port=0');
    const headers = { 'content-type': 'application/json', 'if-none-match': '*' };
    const request = { method: 'PUT', headers, body: JSON.stringify(document) };
    const response = await fetch(`${this.#configSync.http}/api/v1/config/${path}`, request);
    if (!response.ok) throw new Error(`cannot write ${path}: ${await response.text()}`);
  }

  /** Sends JSON, or a remote_write body. @returns the status. */
  async post(path: string, content: object): Promise<number> {
    const isBinary = Buffer.isBuffer(content);
    const headers: Record<string, string> = isBinary
      ? { 'content-type': 'application/x-protobuf', 'content-encoding': 'snappy' }
      : { 'content-type': 'application/json' };
    const body = isBinary ? new Uint8Array(content) : JSON.stringify(content);
    const response = await fetch(this.broker.http + path, { method: 'POST', headers, body });
    await response.arrayBuffer();
    return response.status;
  }

  write(...series: readonly WrittenSeries[]): Promise<number> {
    return this.post('/api/v1/write', encodeWriteRequest(series));
  }

  /** Runs `work` every two seconds, until the end of the test. */
  repeat(work: () => Promise<unknown>): void {
    const timer = setInterval(() => void work().catch(() => undefined), 2_000);
    this.onClose(() => clearInterval(timer));
  }

  cli(...args: readonly string[]): ReturnType<typeof runCli> {
    return runCli(this.broker.http, ...args);
  }

  async health(...flags: readonly string[]): Promise<Health> {
    const { output } = await this.cli('--json', 'health', ...flags);
    return JSON.parse(output) as Health;
  }

  /** The warnings of `ringwatch health`, without the cost of starting the command. */
  async warnings(): Promise<string> {
    const response = await fetch(`${this.broker.http}/api/v1/status`);
    const { warnings } = (await response.json()) as Health;
    return warnings.join('\n');
  }

  onClose(cleanup: () => unknown): void {
    this.#cleanups.unshift(cleanup);
  }

  async close(): Promise<void> {
    for (const cleanup of this.#cleanups) await cleanup();
  }
}
