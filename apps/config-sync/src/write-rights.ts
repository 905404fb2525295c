import type { IncomingHttpHeaders } from 'node:http';
import type { Clients } from '@ringwatch/service';

/** @throws {Fault} `permission_denied` unless the client may write the documents of `family`. */
export function checkWriteRight(clients: Clients, headers: IncomingHttpHeaders, family: string): void {
  clients.check(headers, `configure:${family}`);
  // Writing access rules can grant any right, so it requires `operate`.
  if (family === 'access') clients.check(headers, 'operate');
}
