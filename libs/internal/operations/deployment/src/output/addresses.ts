/** The addresses at which the processes of an inventory are reached. */
import { formatHostPort } from '@ringwatch/kernel';
import { machinesWith, type App, type Inventory, type Machine } from '../inventory/inventory.ts';

/** An app's default ports are this base plus the offset of the flag. */
const PORT_BASES: Readonly<Record<App, number>> = {
  broker: 7100,
  'config-sync': 7200,
  gateway: 7300,
  agent: 7400,
};
const PORT_OFFSETS = { 'http-port': 1, 'grpc-port': 2, 'cluster-port': 3 } as const;

type PortFlag = keyof typeof PORT_OFFSETS;

export function hostPortOf(machine: Machine, app: App, flag: PortFlag, host = machine.address): string {
  const configured = machine.apps.get(app)?.get(flag);
  const port = typeof configured === 'string' ? configured : PORT_BASES[app] + PORT_OFFSETS[flag];
  return formatHostPort(host, port);
}

/** An agent listens only on loopback. */
export function urlOf(machine: Machine, app: App): string {
  if (app === 'agent') return `http://${hostPortOf(machine, app, 'http-port', '127.0.0.1')}`;
  return `https://${hostPortOf(machine, app, 'http-port')}`;
}

export function listUrls(inventory: Inventory, app: App): string[] {
  return machinesWith(inventory, app).map((machine) => urlOf(machine, app));
}

/** The URL for browsers: the first gateway's `public-url`, or else its first name or its address. */
export function dashboardUrlOf(inventory: Inventory): string {
  const gateway = machinesWith(inventory, 'gateway')[0] as Machine;
  const publicUrl = gateway.apps.get('gateway')?.get('public-url');
  if (typeof publicUrl === 'string') return publicUrl;
  const name = gateway.names.find((one) => !one.startsWith('*'));
  return `https://${hostPortOf(gateway, 'gateway', 'http-port', name)}`;
}

/** The variables with which the CLI reaches the cluster. */
export function listClientVariables(inventory: Inventory): Record<string, string> {
  return {
    RINGWATCH_BROKER: listUrls(inventory, 'broker').join(','),
    RINGWATCH_GATEWAY: listUrls(inventory, 'gateway')[0] as string,
  };
}
