import { mkdirSync, mkdtempSync, rmSync, symlinkSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterEach, beforeEach, describe, expect, test } from 'vitest';
import { countedByName, countedDevices } from './block-devices.ts';

let sys: string;
beforeEach(() => void (sys = mkdtempSync(join(tmpdir(), 'ringwatch-sys-'))));
afterEach(() => rmSync(sys, { recursive: true }));

/** Creates a `/sys/block` with these devices and their slaves. Names in `virtual` are virtual devices. */
function place(devices: Readonly<Record<string, readonly string[]>>, virtual: readonly string[] = []): void {
  mkdirSync(join(sys, 'block'), { recursive: true });
  for (const [device, slaves] of Object.entries(devices)) {
    const home = join('devices', virtual.includes(device) ? 'virtual' : 'pci0000:00', 'block', device);
    mkdirSync(join(sys, home, 'slaves'), { recursive: true });
    for (const slave of slaves) mkdirSync(join(sys, home, 'slaves', slave));
    symlinkSync(join('..', home), join(sys, 'block', device));
  }
}

const counted = (...names: string[]): string[] => [...countedDevices(sys)(names)];

describe('the counted devices include', () => {
  test('disks with any name, but no partitions', () => {
    place({ xvda1: [], dasda: [], 'cciss!c0d0': [], nvme0n1: [], sda: [], mmcblk0: [] });
    const disks = ['xvda1', 'dasda', 'cciss!c0d0', 'nvme0n1', 'sda', 'mmcblk0'];
    const partitions = ['dasda1', 'cciss!c0d0p1', 'nvme0n1p1', 'sda15', 'mmcblk0p2'];
    expect(counted(...disks, ...partitions)).toEqual(disks);
    expect(counted('cciss/c0d0', 'cciss/c0d0p1')).toEqual(['cciss/c0d0']);
  });

  test('each layer once, because md and dm forward I/O to their disks', () => {
    place(
      { sda: [], sdb: [], md0: ['sda1', 'sdb1'], 'dm-0': ['md0'], 'dm-1': ['sda', 'sdb'], bcache0: ['sda'] },
      ['md0', 'dm-0', 'dm-1'],
    );
    expect(counted('sda', 'sda1', 'sdb', 'sdb1', 'md0', 'md0p1', 'dm-0', 'dm-1', 'bcache0')).toEqual([
      'sda',
      'sdb',
    ]);
  });

  test('remote disks, but no devices backed by files, pools or memory', () => {
    const virtual = ['loop0', 'zram0', 'zd0', 'drbd1', 'dm-7', 'nbd0', 'ram0'];
    place({ sda: [], ...Object.fromEntries(virtual.map((name) => [name, []])) }, virtual);
    expect(counted('sda', ...virtual, 'loop0p1', 'nbd0p1')).toEqual(['sda', 'nbd0']);
  });

  test('an NVMe disk once, not each of its paths', () => {
    place({ nvme0n1: [], nvme0c0n1: [], nvme0c1n1: [] });
    for (const path of ['nvme0c0n1', 'nvme0c1n1']) writeFileSync(join(sys, 'block', path, 'hidden'), '1\n');
    expect(counted('nvme0n1', 'nvme0n1p1', 'nvme0c0n1', 'nvme0c1n1')).toEqual(['nvme0n1']);
  });

  test('devices that are plugged in later', () => {
    place({ sda: [] });
    const devices = countedDevices(sys);
    expect([...devices(['sda', 'sda1'])]).toEqual(['sda']);
    place({ sdb: [] });
    expect([...devices(['sda', 'sda1', 'sdb', 'sdb1'])]).toEqual(['sda', 'sdb']);
  });
});

test('no partition of a listed disk, even without sysfs', () => {
  const names = [
    'xvda1',
    'sda',
    'sda1',
    'nvme0n1',
    'nvme0n1p1',
    'cciss/c0d0',
    'cciss/c0d0p1',
    'loop0p1',
    'md0',
    'md_d0',
    'md_home',
    'nvme0c0n1',
    'rbd0',
    'rbd0p1',
  ];
  expect([...countedByName(names)]).toEqual(['xvda1', 'sda', 'nvme0n1', 'cciss/c0d0', 'rbd0']);
});
