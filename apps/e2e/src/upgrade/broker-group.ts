/** Brokers of any checkout, started by hand in the folders that `npm start` uses. */
import { join } from 'node:path';
import { ChildApp } from '@ringwatch/testing';
import { freePort } from '../../../../tools/services/index.mjs';

const START_TIMEOUT_MS = 90_000;

export interface BrokerGroupOptions {
  /** The broker's bundle. */
  readonly main: string;
  readonly data: string;
  readonly count: number;
}

/** The name that a broker has while a fixture is written. The launcher gives it another name. */
export function brokerNameOf(index: number): string {
  return `fixture-${index + 1}`;
}

/** Chooses ports and returns a function per broker that starts it, with further flags. */
export async function planBrokers({
  main,
  data,
  count,
}: BrokerGroupOptions): Promise<((...flags: string[]) => Promise<ChildApp>)[]> {
  const names = count === 1 ? ['http', 'grpc'] : ['http', 'grpc', 'cluster', 'raft'];
  const ports: Record<string, number>[] = [];
  for (let i = 0; i < count; i++) {
    const own: Record<string, number> = {};
    for (const name of names) own[name] = await freePort();
    ports.push(own);
  }
  return ports.map((own, i) => {
    const args = [
      ...Object.entries(own).flatMap(([name, port]) => [`--${name}-port`, String(port)]),
      ...ports.flatMap((other) => (other === own ? [] : ['--peers', `127.0.0.1:${other.cluster}`])),
      '--data-dir',
      join(data, i === 0 ? 'broker' : `broker-${i + 1}`),
    ];
    return (...flags) =>
      ChildApp.start({ main, args: [...args, ...flags], startTimeoutMs: START_TIMEOUT_MS });
  });
}
