/** Each function injects a fault, and returns when the fault may be repaired. */
import assert from 'node:assert/strict';
import { availableParallelism } from 'node:os';
import {
  expectAlert,
  expectConfiguration,
  expectDrops,
  hasWords,
  measureChurn,
  recordDiagnosis,
} from './checks.ts';
import { CA_FILE } from './deployment.ts';
import { PAUSE_MAX_MS, STEADY_MS } from './journal.ts';
import { delayLink, measureRoundTripMs } from './link-delay.ts';
import { formatSeconds, type Measurement } from './measurement.ts';
import type { PacketFilter } from './packet-filter.ts';
import { AGENTS, MACHINES, PEERS, PORTS, REDIS_SERVERS, SERVERS, TARGET, type Machine } from './plan.ts';
import { eventually } from './wait.ts';

/** A probe that resumes only after the repair exceeds the permitted pause. */
const HOLD_MS = PAUSE_MAX_MS + 5_000;
/** `HostOffline` fires at most 48 s after a host's last report. */
export const PAGING_HOLD_MS = 55_000;
export const LOSS_PERCENT = 2;
const ROUND_TRIP_MS = 80;
const SMALL_MTU_BYTES = 1_280;
const ETHERNET_MTU_BYTES = 1_500;
const SHORT_IDLE_SECONDS = 20;
const LONG_IDLE_SECONDS = 3_600;
const FAILOVER_WITHIN_MS = 90_000;
const WEAK_NETWORK_MS = 10 * 60_000;
const SATURATION_MS = 5 * 60_000;
const BUSY_LOOPS_PER_CORE = 4;
const MIXED_MS = 60_000;
/** More connections from one process to one port within {@link MIXED_MS} count as a reconnect loop. */
const MIXED_CONNECTIONS_MAX = 2;

export type Fault = (measurement: Measurement) => Promise<void>;

/** Returns a fault that consists of packet rules. */
export function dropping(addRules: (filter: PacketFilter) => Promise<void>, holdMs = HOLD_MS): Fault {
  return async (measurement) => {
    await addRules(measurement.site.filter);
    await holdDrops(measurement, holdMs);
  };
}

async function holdDrops(measurement: Measurement, holdMs = HOLD_MS): Promise<void> {
  await measurement.hold(holdMs);
  await expectDrops(measurement.site);
  await recordDiagnosis(measurement.site);
}

export async function breakBrokerLink(measurement: Measurement): Promise<void> {
  await measurement.site.filter.cut([TARGET], [PEERS[0]]);
  await expectBrokenLink(measurement, [TARGET, PEERS[0]]);
}

/** Raft and the heartbeats keep working, but the target cannot forward a write. */
export async function cutGrpcPort(measurement: Measurement): Promise<void> {
  const { filter, observer } = measurement.site;
  await filter.cut([TARGET], PEERS, `th dport ${PORTS.brokerGrpc}`);
  // The alert about the other link may still fire from an earlier fault.
  await expectBrokenLink(measurement, [TARGET, PEERS[1]]);
  await assert.rejects(observer.read(TARGET, '/readyz'), /503/, `${TARGET} is ready, but cannot commit`);
}

async function expectBrokenLink(measurement: Measurement, ends: readonly Machine[]): Promise<void> {
  const alert = measurement.attempt(() => expectAlert(measurement, 'RingwatchBrokerLinkDown', ends));
  await Promise.all([alert, measurement.hold(PAGING_HOLD_MS)]);
  const health = await recordDiagnosis(measurement.site);
  const namesLink = health.split('\n').some((line) => hasWords(line, ['link', ...ends]));
  assert(namesLink, `health does not name the link between ${ends.join(' and ')}`);
}

/** Drops the Raft connection that brings a peer's entries to the target. Heartbeats are smaller. */
export async function dropOneConnection(measurement: Measurement): Promise<void> {
  const { lan, filter } = measurement.site;
  const [peer] = PEERS;
  const connections = await lan.listConnections(peer, TARGET, PORTS.raft);
  const [entries] = connections.toSorted((a, b) => b.bytesPerSegment - a.bytesPerSegment);
  assert(entries !== undefined, `${peer} has no Raft connection to ${TARGET}`);
  await filter.drop([peer], [TARGET], `th sport ${entries.localPort}`);
  await filter.drop([TARGET], [peer], `th dport ${entries.localPort}`);
  await holdDrops(measurement);
}

export async function unplugAgent(measurement: Measurement): Promise<void> {
  const { deployment, filter } = measurement.site;
  const host = deployment.names.get(AGENTS[0]) as string;
  measurement.offlineHost = host;
  await filter.cut([AGENTS[0]], MACHINES);
  await expectAlert(measurement, 'HostOffline', [host]);
}

export async function unplugRedisPrimary(measurement: Measurement): Promise<void> {
  const { backends, filter } = measurement.site;
  await backends.waitForReplicas();
  const primary = await backends.findPrimary(REDIS_SERVERS[0]);
  const sentinel = REDIS_SERVERS.find((machine) => machine !== primary) as Machine;
  await filter.cut([primary], MACHINES);
  const startMs = Date.now();
  measurement.repairs.push(() => backends.waitForReplicas());
  await eventually("Sentinel's failover", FAILOVER_WITHIN_MS, async () => {
    assert.notEqual(await backends.findPrimary(sentinel), primary);
  });
  measurement.excused = { startMs, endMs: Date.now() };
  measurement.figures.push(`without Sentinel's failover of ${formatSeconds(Date.now() - startMs)}`);
  await holdDrops(measurement);
}

export async function unplugConsulServer(measurement: Measurement): Promise<void> {
  await unplugConsul(measurement, await measurement.site.backends.findBusiestConsul());
}

export async function unplugConsulLeader(measurement: Measurement): Promise<void> {
  await unplugConsul(measurement, await measurement.site.backends.findConsulLeader());
}

async function unplugConsul(measurement: Measurement, machine: (typeof MACHINES)[number]): Promise<void> {
  await measurement.site.filter.cut([machine], MACHINES);
  await Promise.all([measurement.attempt(() => expectConfiguration(measurement)), holdDrops(measurement)]);
}

export async function restartFirewall(measurement: Measurement): Promise<void> {
  const { filter, journal } = measurement.site;
  await filter.restartFirewall(LONG_IDLE_SECONDS);
  await measurement.hold(STEADY_MS);
  await expectDrops(measurement.site);
  await eventually('steady progress', HOLD_MS, () => journal.assertSteady());
}

export async function expireIdleConnections(measurement: Measurement): Promise<void> {
  const { filter } = measurement.site;
  await filter.trackFlows(SHORT_IDLE_SECONDS);
  await measurement.hold(SHORT_IDLE_SECONDS * 1_000);
  await filter.enforceFlows();
  // A configuration change uses the connections that are idle longest.
  await Promise.all([expectConfiguration(measurement), measurement.hold(HOLD_MS)]);
}

export async function lowerMtu(measurement: Measurement): Promise<void> {
  const setMtu = (bytes: number): Promise<unknown> =>
    Promise.all(MACHINES.map((machine) => measurement.site.lan.ip(machine, `link set eth0 mtu ${bytes}`)));
  measurement.repairs.push(() => setMtu(ETHERNET_MTU_BYTES));
  await setMtu(SMALL_MTU_BYTES);
  await measurement.hold(HOLD_MS);
}

/** The address changes first, so that the peers get no reset from the killed broker. */
export async function moveBroker(measurement: Measurement): Promise<void> {
  const { lan, deployment } = measurement.site;
  await lan.renumber(TARGET);
  await deployment.kill(TARGET);
  await Promise.all([deployment.start(TARGET), measurement.hold(HOLD_MS)]);
  await recordDiagnosis(measurement.site);
}

export async function addLatency(measurement: Measurement): Promise<void> {
  await delayLinks(measurement);
  await measurement.hold(HOLD_MS);
}

export async function weakenNetwork(measurement: Measurement): Promise<void> {
  await delayLinks(measurement);
  const { elections } = await measureChurn(measurement, async () => {
    await measurement.site.filter.lose(LOSS_PERCENT);
    await holdDrops(measurement, WEAK_NETWORK_MS);
  });
  assert(elections === 0, 'latency and loss caused elections');
}

async function delayLinks({ site, repairs, figures }: Measurement): Promise<void> {
  const machines: readonly Machine[] = [...SERVERS, ...AGENTS, 'client'];
  // A round trip crosses two links twice, and wirefilter may release a packet a fraction of 1 ms early.
  const delays = machines.map(async (machine) =>
    repairs.push(await delayLink(site.lan, machine, ROUND_TRIP_MS / 4 + 1)),
  );
  await Promise.all(delays);
  const roundTripMs = await measureRoundTripMs(site.lan, `${site.observer.urlOf(TARGET)}/livez`, CA_FILE);
  figures.push(`round trip ${roundTripMs} ms`);
  assert(roundTripMs >= ROUND_TRIP_MS, `the round trip is shorter than ${ROUND_TRIP_MS} ms`);
}

export async function saturateCores(measurement: Measurement): Promise<void> {
  await measureChurn(measurement, async () => {
    const loops = Array.from({ length: BUSY_LOOPS_PER_CORE * availableParallelism() }, () =>
      measurement.site.lan.start('client', 'busy-loops', 'sh', '-c', 'while :; do :; done'),
    );
    await measurement.hold(SATURATION_MS);
    for (const loop of loops) loop.kill('SIGKILL');
  });
}

/** Injects nothing: the mix of releases is the disturbance. */
export async function expectStability(measurement: Measurement): Promise<void> {
  const { elections, connections } = await measureChurn(measurement, () => measurement.hold(MIXED_MS));
  await recordDiagnosis(measurement.site);
  // Redis is exempt, because each check of its credentials opens a connection. Consul's clients use pools.
  const links = Object.entries(connections).filter(([link]) =>
    SERVERS.some((to) => link.includes(`>${to}:`)),
  );
  for (const [link, count] of links)
    if (count > MIXED_CONNECTIONS_MAX) measurement.violations.push(`${link} connected ${count} times`);
  assert(elections === 0, 'elections occurred without a fault');
}
