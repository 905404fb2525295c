/** Returns a deployment to its starting position between two faults. */
import assert from 'node:assert/strict';
import { partitionOf } from '@ringwatch/hash-ring';
import { AGENTS, GATEWAYS, PEERS, PORTS, TARGET, type Machine } from './plan.ts';
import { SETTLED_WITHIN_MS, type Site } from './site.ts';
import { eventually } from './wait.ts';

const PLACEMENT_ATTEMPTS = 5;

/** Waits until the cluster is whole, the gateways query all brokers, and all probes are steady. */
export async function waitForRecovery({ observer, journal }: Site): Promise<void> {
  await eventually('recovery', SETTLED_WITHIN_MS, async () => {
    journal.assertSteady();
    await observer.readLeaders();
    for (const gateway of GATEWAYS) {
      const { state, queries } = await observer.readGateway(gateway);
      assert(state === 'live', `the feed of ${gateway} is ${state}`);
      for (const [broker, breaker] of Object.entries(queries))
        assert(breaker === 'ok', `the queries of ${gateway} to ${broker} are ${breaker}`);
    }
  });
}

/** Restarts the clients that have left the target, until all are back and steady. */
export async function placeClients(site: Site): Promise<void> {
  for (let attempt = 0; ; attempt++) {
    await placeLeader(site);
    await waitForRecovery(site);
    const machines = await listMovedMachines(site);
    const target = site.lan.endpointOf(TARGET, PORTS.brokerGrpc);
    const senders = [...site.probes.senders].filter(([, { broker }]) => broker !== target);
    const moved = [...machines, ...senders.map(([name]) => name)];
    if (moved.length === 0) return;
    assert(attempt < PLACEMENT_ATTEMPTS, `cannot place ${moved.join(', ')} on ${TARGET}`);
    site.journal.log('restarting', { clients: moved });
    for (const [, sender] of senders) sender.reconnect();
    await Promise.all(machines.map((machine) => site.deployment.restart(machine)));
    const restartedMs = Date.now();
    await eventually('the restarted clients', SETTLED_WITHIN_MS, () => {
      for (const { name, successesMs } of site.journal.probes)
        assert((successesMs.at(-1) ?? 0) > restartedMs, `${name} has not resumed`);
    });
  }
}

async function listMovedMachines({ lan, observer, deployment }: Site): Promise<Machine[]> {
  const endpoints = [PORTS.brokerGrpc, PORTS.brokerHttp].map((port) => lan.endpointOf(TARGET, port));
  const moved: Machine[] = [];
  for (const gateway of GATEWAYS) {
    const { httpAddress } = await observer.readGateway(gateway);
    const broker = deployment.findResubscription(gateway) ?? httpAddress;
    if (!endpoints.some((endpoint) => endpoint === broker)) moved.push(gateway);
  }
  const readiness = await observer.readAgent(AGENTS[0], '/readyz');
  if (!readiness.includes(lan.endpointOf(TARGET, PORTS.brokerGrpc))) moved.push(AGENTS[0]);
  return moved;
}

/** Waits until the target leads its agent's partition. Leadership returns 60 s after an election. */
async function placeLeader({ observer, deployment }: Site): Promise<void> {
  await eventually(`the leadership of ${TARGET}`, SETTLED_WITHIN_MS, async () => {
    const { current, preferred } = await observer.readLeaders();
    const partition = partitionOf(deployment.names.get(AGENTS[0]) as string, current.length);
    // Leader balancing may have reassigned the partition.
    if (preferred[partition] !== TARGET) await deployment.ringwatch('lead', String(partition), TARGET);
    assert(current[partition] === TARGET, `${current[partition]} leads partition ${partition}`);
    // The link to this peer must carry entries in both directions.
    assert(current.includes(PEERS[0]), `${PEERS[0]} leads no partition`);
  });
}

/** Waits until no leadership transfer is pending, because a transfer counts as an election. */
export async function waitForPreferredLeaders({ observer }: Site): Promise<void> {
  await eventually('the preferred leaders', 2 * SETTLED_WITHIN_MS, async () => {
    const { current, preferred } = await observer.readLeaders();
    assert.deepEqual(current, preferred);
  });
}
