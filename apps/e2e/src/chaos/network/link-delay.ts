/** Adds latency with vde's `wirefilter`, which runs in user space and works on kernels without netem. */
import { once } from 'node:events';
import { existsSync, mkdtempSync } from 'node:fs';
import { join, resolve } from 'node:path';
import { until } from '../../until.ts';
import { BRIDGE, PLUG, SWITCH, type Lan } from './lan.ts';
import type { Machine } from './plan.ts';

const STARTED = { timeoutMs: 20_000, intervalMs: 100 };
const HANDSHAKES = 3;

/**
 * Delays both directions of a machine's link, without losing its connections.
 * @returns a function that removes the delay.
 */
export async function delayLink(lan: Lan, machine: Machine, delayMs: number): Promise<() => Promise<void>> {
  const detour = `detour-${machine}`;
  const inner = `inner-${machine}`;
  const outer = `outer-${machine}`;
  await lan.ip(SWITCH, `link add ${detour} up type bridge mcast_snooping 0`);
  for (const [tap, bridge] of [
    [inner, detour],
    [outer, BRIDGE],
  ]) {
    await lan.ip(SWITCH, `tuntap add ${tap} mode tap`);
    await lan.ip(SWITCH, `link set ${tap} up master ${bridge}`);
  }
  const socket = resolve(mkdtempSync('vde-'), 'hub');
  const hub = lan.start(SWITCH, 'vde', 'vde_switch', '--hub', '--tap', inner, '--sock', socket);
  const hubExit = once(hub, 'exit');
  await until('vde_switch', () => existsSync(join(socket, 'ctl')), STARTED);
  const wire = lan.start(
    SWITCH,
    'vde',
    'wirefilter',
    '-v',
    `${socket}:tap://${outer}`,
    '-d',
    String(delayMs),
  );
  const wireExit = once(wire, 'exit');
  for (const tap of [inner, outer]) {
    const showLink = (): Promise<string> => lan.run(SWITCH, 'ip', '-details', 'link', 'show', tap);
    await until(`vde to open ${tap}`, async () => (await showLink()).includes('state forwarding'), STARTED);
  }
  await lan.ip(SWITCH, `link set ${PLUG}${machine} master ${detour}`);
  return async () => {
    await lan.ip(SWITCH, `link set ${PLUG}${machine} master ${BRIDGE}`);
    wire.kill('SIGKILL');
    hub.kill('SIGKILL');
    await Promise.all([hubExit, wireExit]);
    for (const device of [outer, inner, detour]) await lan.ip(SWITCH, `link delete ${device}`);
  };
}

/** Returns the duration of the fastest of several TCP handshakes from `client`. */
export async function measureRoundTripMs(lan: Lan, url: string, caFile: string): Promise<number> {
  const command = ['curl', '-sg', '--cacert', caFile, '-o', '/dev/null', '-w', '%{time_connect}', url];
  const seconds: number[] = [];
  for (let i = 0; i < HANDSHAKES; i++) seconds.push(Number(await lan.run('client', ...command)));
  return Math.round(Math.min(...seconds) * 1_000);
}
