/** Runs in Chromium: viewers that record when each report arrives. */
import { LiveClient, type Transport } from '@ringwatch/live-client';

export interface Arrival {
  readonly host: string;
  readonly createdMs: number;
  readonly arrivedMs: number;
}

export interface Recording {
  readonly workload: string;
  readonly transport: Transport;
  readonly arrivals: Arrival[];
  /** How often the viewer has lost its transport. */
  interruptions: number;
}

export interface PageApi {
  readonly recordings: Recording[];
  /** Adds a viewer, and resolves once it uses the transport. */
  watch(workload: string, transport: Transport): Promise<void>;
}

const recordings: Recording[] = [];

function watch(workload: string, transport: Transport): Promise<void> {
  const recording: Recording = { workload, transport, arrivals: [], interruptions: 0 };
  recordings.push(recording);
  const client = new LiveClient({
    gateways: [location.origin],
    transport: transport === 'websocket' ? transport : 'auto',
  });
  client.listen(
    { hosts: { globs: [`${workload}-*`] } },
    {
      event: (event) => {
        if (event.type !== 'reports') return;
        for (const { host, timestamp } of event.reports)
          recording.arrivals.push({ host, createdMs: timestamp * 1_000, arrivedMs: Date.now() });
      },
    },
  );
  return new Promise((resolve) => {
    let wasInUse = false;
    client.onState((state) => {
      const isInUse = state.transport === transport;
      if (isInUse) resolve();
      else if (wasInUse) recording.interruptions++;
      wasInUse = isInUse;
    });
  });
}

Object.assign(globalThis, { recordings, watch } satisfies PageApi);
