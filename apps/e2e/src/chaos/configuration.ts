/** Configures a trial's brokers through their own config-sync. */
import { join } from 'node:path';
import { ChildApp } from '@ringwatch/testing';
import type { Server } from '../../../../tools/services/index.mjs';
import { certificateFlags } from '../certified.ts';
import { appMain } from '../system.ts';
import type { Trial } from './trial.ts';

export async function startConfigSync({ folder }: Pick<Trial, 'folder'>): Promise<ChildApp> {
  const args = ['--http-port', '0', '--grpc-port', '0', '--data-dir', join(folder, 'config-sync')];
  args.push(...(await certificateFlags('config-sync', 'one')));
  return ChildApp.start({ main: appMain('config-sync'), args });
}

/** Writes the document at `path` (family and key), or deletes it if `document` is undefined. */
export async function configure(
  { http }: Pick<ChildApp, 'http'>,
  path: string,
  document?: object,
): Promise<void> {
  const answer = await fetch(`${http}/api/v1/config/${path}`, {
    method: document === undefined ? 'DELETE' : 'PUT',
    ...(document && { headers: { 'content-type': 'application/json' }, body: JSON.stringify(document) }),
  });
  if (!answer.ok) throw new Error(await answer.text());
}

/** Describes a server as a `storage-clusters` document. */
export function addressesOf({ url }: Server): {
  readonly mode: string;
  readonly addresses: readonly string[];
} {
  return { mode: 'standalone', addresses: [new URL(url).host] };
}
