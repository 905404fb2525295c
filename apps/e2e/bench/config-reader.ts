/** A reader process of the `config` benchmark. It reports each changed route to its parent over IPC. */
import { subscribe } from 'node:diagnostics_channel';
import type { Socket } from 'node:net';
import { openConfigReader } from '@ringwatch/config-store';
import { silentLogger } from '@ringwatch/kernel';

const PREFIX = 'ringwatch/query/query-routes/';
const LOAD_POLL_MS = 200;

export interface ReaderOptions {
  /** The sources of a `ConfigReader`, or the Consul to follow with plain blocking queries. */
  readonly sources:
    | { readonly consulUrl: string; readonly redisUrl?: string }
    | { readonly watchUrl: string };
  /** The number of routes at which the reader counts as loaded. */
  readonly routes: number;
  readonly folder: string;
}

export interface ReaderMessage {
  readonly event: 'loaded' | 'changed' | 'bytes';
  /** The monotonic time, which all processes of a machine share. */
  readonly atMs: number;
  /** The bytes received on all TCP connections so far. */
  readonly bytes: number;
  /** The field of the changed route that identifies the change. */
  readonly measurement: string | undefined;
}

const sockets: Socket[] = [];
subscribe('net.client.socket', (message) => sockets.push((message as { socket: Socket }).socket));

function report(event: ReaderMessage['event'], measurement?: string): void {
  const bytes = sockets.reduce((sum, { bytesRead }) => sum + bytesRead, 0);
  const atMs = Number(process.hrtime.bigint()) / 1e6;
  process.send?.({ event, atMs, bytes, measurement } satisfies ReaderMessage);
}

/** Sends the requests of `consul watch -type=keyprefix`, and decodes only the changed entries. */
async function watchConsul(url: string): Promise<never> {
  for (let index = 0; ;) {
    const response = await fetch(`${url}/v1/kv/${PREFIX}?recurse&index=${index}&wait=60s`);
    const entries = (await response.json()) as { ModifyIndex: number; Value: string }[];
    if (index === 0) report('loaded');
    else
      for (const { Value } of entries.filter(({ ModifyIndex }) => ModifyIndex > index)) {
        const envelope = JSON.parse(atob(Value)) as { value: { measurement: string } };
        report('changed', envelope.value.measurement);
      }
    index = Number(response.headers.get('x-consul-index'));
  }
}

const { sources, routes, folder } = JSON.parse(process.argv[2] ?? '') as ReaderOptions;
process.on('message', () => report('bytes'));
process.on('disconnect', () => process.exit(0));
if ('watchUrl' in sources) await watchConsul(sources.watchUrl);
else {
  const reader = await openConfigReader({
    consul: { url: sources.consulUrl },
    redisUrl: sources.redisUrl,
    families: ['query-storages', 'query-routes'],
    folder,
    logger: silentLogger,
  });
  const loading = setInterval(() => {
    if (reader.list('query-routes').length < routes) return;
    clearInterval(loading);
    reader.onChange(({ key }) => report('changed', reader.get('query-routes', key).value?.measurement));
    report('loaded');
  }, LOAD_POLL_MS);
}
