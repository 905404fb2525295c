/** Brokers and a gateway, with TLS and tokens. */
import { execFile } from 'node:child_process';
import { mkdtempSync, readFileSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { promisify } from 'node:util';
import { ChildApp } from '@ringwatch/testing';
import { certificateFlags, guardAll } from '../certified.ts';
import { BrokerCluster } from '../cluster/broker-cluster.ts';
import { appMain } from '../system.ts';

export interface GuardedSystem {
  readonly brokers: readonly ChildApp[];
  readonly gateway: ChildApp;
  /** Holds a token that may read only the hosts `web-*`. */
  readonly webTokenFile: string;
}

export function ringwatch(...words: readonly string[]): Promise<{ stdout: string; stderr: string }> {
  return promisify(execFile)(process.execPath, [appMain('cli'), ...words], { maxBuffer: 2 ** 26 });
}

export async function startGuardedSystem(
  brokerCount = 3,
  gatewayFlags: readonly string[] = [],
): Promise<GuardedSystem> {
  const folder = mkdtempSync(join(tmpdir(), 'ringwatch-query-'));
  const webTokenFile = join(folder, 'web-token');
  await guardAll();
  const flags = await certificateFlags('gateway', 'gateway');
  const rules = flags[flags.indexOf('--access') + 1] as string;
  const document = JSON.parse(readFileSync(rules, 'utf8')) as { roles: object };
  writeFileSync(rules, JSON.stringify({ ...document, roles: { ...document.roles, web: ['read:web-*'] } }));
  writeFileSync(
    webTokenFile,
    (await ringwatch('access', 'token', 'web', '--role', 'web', '--file', rules)).stdout,
  );
  const { brokers } = await BrokerCluster.start(brokerCount, folder, ['--partitions', '4']);
  const addresses = brokers.flatMap(({ grpc }) => ['--brokers', grpc]);
  const args = [
    '--http-port',
    '0',
    '--data-dir',
    join(folder, 'gateway'),
    ...addresses,
    ...flags,
    ...gatewayFlags,
  ];
  const gateway = await ChildApp.start({ main: appMain('visualization-gateway'), args });
  return { brokers, gateway, webTokenFile };
}
