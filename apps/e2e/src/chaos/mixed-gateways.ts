/** A gateway of an earlier release and a current gateway, which use the same brokers. */
import { join } from 'node:path';
import { ChildApp } from '@ringwatch/testing';
import { certificateFlags } from '../certified.ts';
import { scrape } from '../scrape.ts';
import { appMain } from '../system.ts';
import { until } from '../until.ts';

/** A gateway tries the framed transport every 5 s. */
const FRAMED_WITHIN_MS = 30_000;

/**
 * @param oldMain the release's gateway program.
 * @returns the URL of each gateway, by its name.
 */
export async function startMixedGateways(
  folder: string,
  brokers: readonly ChildApp[],
  oldMain: string,
): Promise<Record<string, string>> {
  const programs = { 'old-gateway': oldMain, 'new-gateway': appMain('visualization-gateway') };
  const urls: Record<string, string> = {};
  for (const [name, main] of Object.entries(programs)) {
    const args = ['--http-port', '0', '--data-dir', join(folder, name)];
    args.push(...brokers.flatMap(({ grpc }) => ['--brokers', grpc]));
    args.push(...(await certificateFlags('gateway', name)));
    const gateway = await ChildApp.start({ main, args, log: join(folder, `${name}.log`) });
    urls[name] = gateway.http;
  }
  return urls;
}

/** Waits until each broker has a connection from each of the gateways that have the transport. */
export async function waitForFramedTransport(brokers: readonly ChildApp[], gateways: number): Promise<void> {
  for (const { http } of brokers) {
    const isConnected = async (): Promise<boolean> => {
      const [connections] = await scrape(http, 'ringwatch_framed_connections');
      return connections === gateways;
    };
    await until(`${gateways} framed connections to ${http}`, isConnected, { timeoutMs: FRAMED_WITHIN_MS });
  }
}
