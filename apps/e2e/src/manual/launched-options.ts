import type { Launched } from '../launcher.ts';
import type { PageOptions } from './run-page.ts';

/** Returns the options that direct a page's examples to a launched system with three brokers. */
export function pageOptionsFor(system: Launched): PageOptions {
  const printed = (pattern: RegExp): string => pattern.exec(system.output())?.[1] ?? '';
  const addresses: Readonly<Record<string, string>> = {
    7101: new URL(system.broker).host,
    7102: printed(/broker .* gRPC (\S+)/),
    7201: new URL(system.configSync).host,
    7301: new URL(system.url).host,
  };
  return {
    localise: (text) =>
      text
        .replaceAll(' /backups/', ' ./')
        .replaceAll(/127\.0\.0\.1:(\d+)/g, (_, port: string) => addresses[port] ?? `unmapped-port:${port}x`),
    env: {
      RINGWATCH_BROKER: system.broker,
      RINGWATCH_GATEWAY: system.url,
      PID: printed(/broker-2 .* process (\d+)/),
    },
  };
}
