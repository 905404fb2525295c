/** Chooses a free port for each listener of the system. */
import { createServer } from 'node:net';

/** Ports by listener: `broker`, `brokerGrpc`, `broker-2Raft`, `sync`, `gateway` and so on. */
export type Ports = Readonly<Record<string, number>>;

const LOOPBACK = '127.0.0.1';
const PORT_MAX = 65_535;
/** The distance between two brokers' ports, and between a taken port and the next candidate. */
const PORT_STEP = 10;
const TAKEN_REMEDY =
  'If ringwatch is already running, stop it. ' +
  'Otherwise choose another --port-base, or replace it with --unset port-base to use free ports.';
const KNOWN_REMEDY =
  'Enrolled agents and senders use that port, so free it, or choose new ports with --port-base.';

const SINGLE_BROKER_PORTS: Ports = { broker: 7101, brokerGrpc: 7102 };
/** By suffix of the broker's name. A cluster member also listens for membership and Raft traffic. */
const CLUSTER_PORTS: Ports = { '': 7101, Grpc: 7102, Cluster: 7103, Raft: 7104 };
const OTHER_PORTS: Ports = { sync: 7201, syncGrpc: 7202, gateway: 7301, agent: 7401 };

/** The names of the brokers, which also name their folders, logs and ports. */
export function brokerNames(count: number): string[] {
  return Array.from({ length: count }, (_, i) => (i === 0 ? 'broker' : `broker-${i + 1}`));
}

export const BROKERS_MAX = 5;

/** The HTTP ports of the largest local cluster. */
export function standardBrokerPorts(): number[] {
  const ports = standardPorts(BROKERS_MAX);
  return brokerNames(BROKERS_MAX).map((name) => ports[name] as number);
}

function standardPorts(brokers: number): Ports {
  if (brokers === 1) return { ...SINGLE_BROKER_PORTS, ...OTHER_PORTS };
  const brokerPorts = brokerNames(brokers).flatMap((name, i) =>
    Object.entries(CLUSTER_PORTS).map(([suffix, port]) => [name + suffix, port + i * PORT_STEP] as const),
  );
  return { ...Object.fromEntries(brokerPorts), ...OTHER_PORTS };
}

/** True for the listeners of agents, senders and viewers, which leave loopback with `--listen`. */
export function isExposed(listener: string): boolean {
  return /^(gateway|broker(-\d+)?(Grpc)?)$/.test(listener);
}

/** Resolves with the code of the error, or with undefined if the port is free. */
function tryListen(port: number, host: string): Promise<string | undefined> {
  return new Promise((resolve) => {
    const server = createServer();
    server.on('error', ({ code = 'unknown' }: NodeJS.ErrnoException) => resolve(code));
    server.listen(port, host, () => server.close(() => resolve(undefined)));
  });
}

/** The address of `--listen`, and the ports that an earlier start gave to agents and senders. */
export interface Exposure {
  readonly address: string;
  readonly known: Ports;
}

/**
 * Consecutive ports from `portBase` if it is given; otherwise the known, standard or next free ports.
 * @throws when a known port or a port from `portBase` on is taken, or the address is not this machine's.
 */
export async function choosePorts(
  portBase: number | undefined,
  brokers: number,
  servicePorts: Ports = {},
  { address, known }: Exposure = { address: LOOPBACK, known: {} },
): Promise<Ports> {
  const code = address === LOOPBACK ? undefined : await tryListen(0, address);
  if (code !== undefined)
    throw new Error(
      `cannot listen on ${address} (${code}). Give --listen an address of this machine, or 0.0.0.0.`,
    );
  const listeners = Object.entries({ ...standardPorts(brokers), ...servicePorts });
  const ports: Record<string, number> = {};
  const taken = new Set<number>();
  for (const [i, [listener, standard]] of listeners.entries()) {
    const host = isExposed(listener) ? address : LOOPBACK;
    const fixed = portBase === undefined ? known[listener] : portBase + i;
    const reserved = fixed === undefined ? Object.values(known) : [];
    let port = fixed ?? standard;
    while (taken.has(port) || reserved.includes(port) || (await tryListen(port, host)) !== undefined) {
      if (portBase !== undefined) throw new Error(`port ${port} is taken. ${TAKEN_REMEDY}`);
      if (fixed !== undefined) throw new Error(`port ${port} is taken. ${KNOWN_REMEDY}`);
      port += PORT_STEP;
      if (port > PORT_MAX) throw new Error(`no port is free for ${listener}`);
    }
    taken.add(port);
    ports[listener] = port;
  }
  return ports;
}
