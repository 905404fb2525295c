/** Files, loopback servers and messages for the specs of receivers. */
import { once } from 'node:events';
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { createServer, type IncomingMessage, type Server } from 'node:http';
import type { AddressInfo } from 'node:net';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { text } from 'node:stream/consumers';
import type { GroupMessage, MessageReceiver } from '@ringwatch/alerting';
import { onTestFinished } from 'vitest';
import { readReceiversFile } from './receivers-file.ts';

export interface MockResponse {
  readonly status: number;
  readonly headers?: Record<string, string>;
  readonly body?: string;
}

export const HOSTILE =
  '"}],"x":1 \\ ```\r\n# Bcc: x@example.com <!channel> ' +
  '@everyone <img src=x> *b* [a](http://e.example) {{ 1 }}';
export const NEVER: AbortSignal = new AbortController().signal;

/** Returns a function that writes a file into a folder of this test, and returns its path. */
export function openFolder(): (name: string, content: string | Buffer) => string {
  const folder = mkdtempSync(join(tmpdir(), 'ringwatch-receivers-'));
  onTestFinished(() => rmSync(folder, { recursive: true }));
  return (name, content) => {
    writeFileSync(join(folder, name), content);
    return join(folder, name);
  };
}

/** @returns `host:port`. */
export async function listen(server: Server): Promise<string> {
  await once(server.listen(0, '127.0.0.1'), 'listening');
  onTestFinished(() => server.close().closeAllConnections());
  return `127.0.0.1:${(server.address() as AddressInfo).port}`;
}

/** A service that keeps its requests. */
export async function openMock(
  respond: (body: unknown, request: IncomingMessage) => MockResponse = () => ({ status: 200 }),
  server: Server = createServer(),
) {
  const requests: (Pick<IncomingMessage, 'url' | 'headers'> & { body: Record<string, unknown> })[] = [];
  server.on('request', (request, response) => {
    void text(request).then((json) => {
      requests.push({
        url: request.url,
        headers: request.headers,
        body: JSON.parse(json) as Record<string, unknown>,
      });
      const { status, headers, body } = respond(JSON.parse(json), request);
      return response.writeHead(status, headers).end(body);
    });
  });
  return { address: await listen(server), requests };
}

/** Reads one receiver whose URL is `url`. */
export async function openReceiver(url: string, fields: object, env = {}): Promise<MessageReceiver> {
  const save = openFolder();
  const isPagerDuty = 'routing_key_file' in fields;
  save('key', 'R0UT1NGKEY0123456789abcdef012345');
  const receiver = { name: 'r', ...(isPagerDuty ? { url } : { url_file: save('url', url) }), ...fields };
  const { receivers } = await readReceiversFile(save('r.yml', JSON.stringify({ receivers: [receiver] })), {
    externalLabels: {},
    env,
  });
  return receivers[0] as MessageReceiver;
}

export function messageOf(count: number, value: string): GroupMessage {
  const firing = Array.from({ length: count }, (_, i) => ({
    labels: { alertname: value, instance: `web-${i}`, note: value },
    annotations: { summary: value, [value]: 'x' },
    isResolved: false,
    startsAtMs: 7_200_000,
    endsAtMs: 7_440_000,
    expression: 'up{a="|"} > 0',
  }));
  const groupLabels = { alertname: value };
  return {
    receiver: 'r',
    reason: 'first notification',
    timeMs: 7_202_900,
    groupLabels,
    firing,
    resolved: [],
    withheld: 0,
    externalUrl: 'https://example.com/rw',
  };
}

export function resolvedOf(message: GroupMessage): GroupMessage {
  return {
    ...message,
    firing: [],
    resolved: message.firing.map((alert) => ({ ...alert, isResolved: true })),
  };
}
