/**
 * The failed units and restarted services of systemd (org.freedesktop.systemd1(5)).
 *
 * 1. A healthy unit has no series, because a machine has hundreds of units.
 * 2. Listing the units is expensive for the agent and for systemd. The list is reused until a unit starts,
 *    stops or fails, and for at most {@link REUSE_MS}.
 */
import { statSync } from 'node:fs';
import { Fault, type Clock } from '@ringwatch/kernel';
import type { Reading, SlowSource } from '../extra/extra-source.ts';
import { Samples } from '../proc/samples.ts';
import type { BusValue } from './dbus-wire.ts';
import { readProperty, type Bus, type BusObject } from './system-bus.ts';

export const REUSE_MS = 60_000;
/** Maximum series of failed units, and again of restarted services. */
export const REPORTED_UNITS_MAX = 100;
/** Maximum services whose restarts are queried in one reading. */
const SERVICES_MAX = 1_024;
/** dbus-daemon allows a connection 128 calls in flight. */
const CALLS_IN_FLIGHT_MAX = 64;
const STATES = ['active', 'activating', 'deactivating', 'inactive', 'failed'];
const MANAGER: BusObject = {
  destination: 'org.freedesktop.systemd1',
  path: '/org/freedesktop/systemd1',
  interface: 'org.freedesktop.systemd1.Manager',
};

interface Unit {
  readonly name: string;
  readonly isLoaded: boolean;
  readonly state: string;
  readonly subState: string;
  readonly path: string;
}

/** @param run the machine's `/run`. */
export function unitSource(run: string, bus: Bus, clock: Clock): SlowSource {
  let last: { readonly version: string; readonly atMs: number; readonly reading: Reading } | undefined;
  return {
    periodMs: 10_000,
    async read() {
      const atMs = clock.monotonicMs();
      // systemd replaces a link in this folder whenever a unit starts or stops.
      const changedMs = statSync(`${run}/systemd/units`, { throwIfNoEntry: false })?.mtimeMs ?? atMs;
      const version = `${changedMs} ${Number(await readProperty(bus, MANAGER, 'NFailedUnits'))}`;
      if (last?.version !== version || atMs - last.atMs >= REUSE_MS)
        last = { version, atMs, reading: await readUnits(bus) };
      return last.reading;
    },
  };
}

async function readUnits(bus: Bus): Promise<Reading> {
  const units = parseUnits(await bus.call({ ...MANAGER, member: 'ListUnits' }));
  const samples = new Samples();
  for (const state of STATES)
    samples.add('systemd_units', units.filter((unit) => unit.state === state).length, { state });
  // A scope is a login session or another process that systemd did not start.
  const managed = units.filter(({ isLoaded, name }) => isLoaded && !name.endsWith('.scope'));
  const failed = managed.filter(({ state }) => state === 'failed').sort(compareUnits);
  for (const { name, state } of failed.slice(0, REPORTED_UNITS_MAX))
    samples.add('systemd_unit_state', 1, { name, state });
  const services = managed.filter(canHaveRestarted).sort(compareUnits).slice(0, SERVICES_MAX);
  for (const [name, count] of (await listRestarts(bus, services)).slice(0, REPORTED_UNITS_MAX))
    samples.add('systemd_service_restart_total', count, { name });
  return samples;
}

function parseUnits(reply: BusValue | undefined): Unit[] {
  if (!Array.isArray(reply)) throw new Fault('data_loss', 'the reply of systemd to ListUnits is not a list');
  return (reply as readonly (readonly string[])[]).map(
    ([name = '', , loadState, state = '', subState = '', , path = '']) => ({
      name,
      isLoaded: loadState === 'loaded',
      state,
      subState,
      path,
    }),
  );
}

function canHaveRestarted({ name, state, subState }: Unit): boolean {
  return name.endsWith('.service') && state !== 'inactive' && subState !== 'exited';
}

/** Puts the instances of templates last, because thousands of them can fail. */
function compareUnits(a: Unit, b: Unit): number {
  const byKind = Number(a.name.includes('@')) - Number(b.name.includes('@'));
  return byKind || (a.name < b.name ? -1 : 1);
}

/** Returns the services that systemd has restarted or is about to, with the highest count first. */
async function listRestarts(bus: Bus, services: readonly Unit[]): Promise<[name: string, count: number][]> {
  const restarts: [string, number][] = [];
  const addService = async (service: Unit): Promise<void> => {
    const count = await readRestartCount(bus, service);
    if (count > 0 || service.subState.startsWith('auto-restart')) restarts.push([service.name, count]);
  };
  for (let i = 0; i < services.length; i += CALLS_IN_FLIGHT_MAX)
    await Promise.all(services.slice(i, i + CALLS_IN_FLIGHT_MAX).map(addService));
  return restarts.sort((a, b) => b[1] - a[1]);
}

/** Returns NaN if the service was removed meanwhile, or systemd is older than version 235. */
async function readRestartCount(bus: Bus, { path }: Unit): Promise<number> {
  const service = { ...MANAGER, path, interface: 'org.freedesktop.systemd1.Service' };
  try {
    return Number(await readProperty(bus, service, 'NRestarts'));
  } catch (error) {
    if (error instanceof Fault && error.code === 'failed_precondition') return Number.NaN;
    throw error;
  }
}
