/**
 * Runs `tryConsul` against three real servers that are killed, paused, all restarted, and restored from an
 * older snapshot.
 */
import { randomBelow, sleep, type Random } from '@ringwatch/kernel';
import { SeededRandom } from '@ringwatch/kernel/fake';
import { systemClock } from '@ringwatch/kernel/system';
import { startConsulServers } from '../../../../../tools/services/index.mjs';
import { FaultyProxy } from '../consul-trial/faulty-proxy.ts';
import { tryConsul, type TrialCounters } from '../consul-trial/try-consul.ts';

type Servers = Exclude<Awaited<ReturnType<typeof startConsulServers>>, { readonly reason: string }>;

const PAUSED_MS = 3_000;
const TIMEOUT_MS = 15_000;

/** @throws if the consul binary is unavailable. */
export async function tryThreeServers(
  seed: number,
  disturbedMs: number,
): Promise<{ readonly counters: TrialCounters; readonly violation: string | undefined }> {
  const random = new SeededRandom(seed);
  const group = await startConsulServers();
  if (group.reason !== undefined) throw new Error(group.reason);
  const { url, token } = group;
  const proxy = await FaultyProxy.open(() => urlOf(group, randomBelow(random, 3)), random);
  try {
    const direct = { url, token, timeoutMs: TIMEOUT_MS };
    const disturb = (from: Random): Promise<void> => DISTURBANCES[randomBelow(from, 4)]!(group, from);
    return await tryConsul({ proxy, direct, disturb }, random, disturbedMs);
  } finally {
    proxy.close();
    await group.stop();
  }
}

function urlOf({ servers }: Servers, i: number): string {
  return servers[i]?.url as string;
}

const DISTURBANCES: readonly ((group: Servers, random: Random) => Promise<void>)[] = [
  async (group, random) => {
    const i = randomBelow(random, 3);
    await group.servers[i]?.kill();
    await group.restart(i);
  },
  async ({ servers }, random) => {
    const server = servers[randomBelow(random, 3)];
    server?.pause();
    await sleep(systemClock, PAUSED_MS);
    server?.resume();
  },
  async (group) => {
    await Promise.all(group.servers.map((server) => server.kill()));
    await Promise.all([0, 1, 2].map((i) => group.restart(i)));
  },
  async (group, random) => {
    const headers = { 'x-consul-token': group.token };
    const path = `${urlOf(group, 0)}/v1/snapshot`;
    const taken = await fetch(path, { headers });
    const snapshot = await taken.arrayBuffer();
    await sleep(systemClock, randomBelow(random, 1_000));
    if (taken.ok) await fetch(path, { method: 'PUT', headers, body: snapshot });
  },
];
