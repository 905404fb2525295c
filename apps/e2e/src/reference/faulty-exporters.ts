/** Two synthetic node exporters, because the trial cannot fill the disk or the memory of its own machine. */
import { once } from 'node:events';
import { createServer } from 'node:http';
import type { AddressInfo } from 'node:net';
import { formatSeriesKey } from '@ringwatch/metrics';
import { HEALTHY, machineSeries, STRAINED, type Machine } from '../prometheus/machine-series.ts';

/** Its CPU, memory and disk are exhausted throughout. */
export const STRAINED_HOST = 'strained';
export const FAILING_HOST = 'failing';
export const FAULTY_HOSTS = [STRAINED_HOST, FAILING_HOST];

export interface FaultyExporters {
  /** The path of a host's metrics is its id. */
  readonly port: number;
  /** Makes all further scrapes of {@link FAILING_HOST} fail. */
  fail(): void;
  close(): void;
}

export async function startFaultyExporters(): Promise<FaultyExporters> {
  const machines = new Map([
    [`/${STRAINED_HOST}`, STRAINED],
    [`/${FAILING_HOST}`, HEALTHY],
  ]);
  const server = createServer(({ url = '' }, response) => {
    const machine = machines.get(url);
    response.writeHead(machine ? 200 : 503, { 'content-type': 'text/plain; version=0.0.4' });
    response.end(machine && expositionOf(machine));
  });
  server.listen(0, '127.0.0.1');
  await once(server, 'listening');
  return {
    port: (server.address() as AddressInfo).port,
    fail: () => void machines.delete(`/${FAILING_HOST}`),
    close: () => server.close().closeAllConnections(),
  };
}

function expositionOf(machine: Machine): string {
  const nowMs = Date.now();
  const lines = machineSeries(machine).map(({ labels: { __name__: name = '', ...labels }, valueAt }) => {
    return `${formatSeriesKey(name, labels)} ${valueAt(nowMs, 0)}\n`;
  });
  return lines.join('');
}
