import { mkdirSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterEach, beforeEach, describe, expect, test } from 'vitest';
import { reportedInterfaces } from './net-interfaces.ts';
import { CACHE_USES_MAX } from './cache-selection.ts';

let sys: string;
beforeEach(() => void (sys = mkdtempSync(join(tmpdir(), 'ringwatch-net-'))));
afterEach(() => rmSync(sys, { recursive: true }));

/** Creates a `/sys/class/net` with these interfaces and their entries. */
function place(interfaces: Readonly<Record<string, readonly string[]>>): string[] {
  for (const [name, entries] of Object.entries(interfaces))
    for (const entry of ['', ...entries]) mkdirSync(join(sys, 'class/net', name, entry), { recursive: true });
  return Object.keys(interfaces);
}

const reported = (names: readonly string[], further: readonly string[] = []): string[] => [
  ...reportedInterfaces(sys, further)(names),
];

describe('the reported interfaces include', () => {
  test('loopback and interfaces with a device, with any name', () => {
    const names = place({
      lo: [],
      eth0: ['device'],
      'veth-of-acme': ['device'],
      wlp2s0: ['device'],
      veth1a2b: ['master'],
      docker0: ['bridge'],
      bond0: [],
      cali99: [],
      mystery: [],
    });
    expect(reported(names)).toEqual(['lo', 'eth0', 'veth-of-acme', 'wlp2s0']);
  });

  test('other interfaces that are requested by name', () => {
    const names = place({ lo: [], eth0: ['device'], wg0: [], wg1: [], bond0: [], bond01: [] });
    expect(reported(names, ['wg*', 'bond0'])).toEqual(['lo', 'eth0', 'wg0', 'wg1', 'bond0']);
    expect(reported(names, ['*'])).toEqual(names);
  });

  test('the master of a virtual function, but not the function itself', () => {
    const names = place({ eth0: ['device'], enP1s1: ['device', 'master/device'] });
    expect(reported(names)).toEqual(['eth0']);
    expect(reported(place({ eth1: ['device', 'master'], bond0: [] }))).toEqual(['eth1']);
  });

  test("a container's own interfaces, but not those of nested containers", () => {
    const names = place({ lo: [], eth0: [], veth77: ['master'], 'br-0': ['bridge'], tap3: ['tun_flags'] });
    expect(reported(names)).toEqual(['lo', 'eth0']);
  });

  test('in a container, a bond but not its ports, and no VLAN or tunnel over a reported interface', () => {
    const names = place({
      lo: [],
      eth0: [],
      'eth0.5': ['lower_eth0'],
      mac0: ['lower_eth0'],
      bond0: ['lower_eth1'],
      eth1: ['master'],
      wg0: [],
    });
    writeFileSync(join(sys, 'class/net/wg0/uevent'), 'DEVTYPE=wireguard\nINTERFACE=wg0\n');
    expect(reported(names)).toEqual(['lo', 'eth0', 'bond0']);
  });

  test('no interface that has acquired a master since it was first seen', () => {
    const names = place({ eth0: ['device'], enP1s1: ['device'] });
    const interfaces = reportedInterfaces(sys);
    expect(interfaces(names).has('enP1s1')).toBe(true);
    place({ enP1s1: ['master/device'] });
    for (let i = 0; i < CACHE_USES_MAX; i++) interfaces(names);
    expect(interfaces(names).has('enP1s1')).toBe(false);
  });

  test('the same set of series while containers come and go', () => {
    place({ lo: [], eth0: ['device'] });
    const interfaces = reportedInterfaces(sys);
    const sets = Array.from({ length: 101 }, (_, i) => {
      place({ [`veth${i}`]: ['master'] });
      return [...interfaces(['lo', 'eth0', `veth${i}`])].join();
    });
    expect(new Set(sets)).toEqual(new Set(['lo,eth0']));
  });

  test('without sysfs, all names that container engines do not use', () => {
    expect(reported(['lo', 'eth0', 'vethab', 'docker0', 'br-77', 'cali1', 'wg0'])).toEqual([
      'lo',
      'eth0',
      'wg0',
    ]);
  });
});
