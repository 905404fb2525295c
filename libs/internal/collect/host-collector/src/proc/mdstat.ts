/** The software RAID arrays of `/proc/mdstat`, with node exporter's labels and meanings, and `md_broken`. */
import { existsSync } from 'node:fs';
import type { SlowSource } from '../extra/extra-source.ts';
import { readStart } from '../read-text.ts';
import { Samples } from './samples.ts';

export const ARRAYS_MAX = 32;
const FILE_BYTES_MAX = 64 * 1024;
/** An array's first line has its members, and its indented lines have its status. */
const ARRAY = /^(md\S*) : (\S{0,32})(.*)((?:\n[ \t]+\S.*)*)/gm;
/** The value of the label `state`, by the kernel's name of a running or pending operation. */
const OPERATIONS = { recovery: 'recovering', resync: 'resync', check: 'check' };
const STATES = ['active', 'inactive', ...Object.values(OPERATIONS)];
/** Older kernels call an array active although it lacks more than this number of disks. */
const TOLERATED_LOSSES: Readonly<Record<string, number>> = { raid4: 1, raid5: 1, raid6: 2 };
/** A container only holds the disks of other arrays, and is always inactive. Their metadata names a path. */
const CONTAINER = /super external:\w/;

/** The kernel locks each array while it writes the file, so the read uses a thread. */
export function raidSource(proc: string): SlowSource {
  const path = `${proc}/mdstat`;
  return {
    periodMs: 10_000,
    async read() {
      const samples = new Samples();
      if (existsSync(path)) addMdstat(await readStart(path, FILE_BYTES_MAX), samples);
      return samples;
    },
  };
}

export function addMdstat(text: string, samples: Samples): void {
  const arrays = [...text.matchAll(ARRAY)].slice(0, ARRAYS_MAX);
  for (const [, device = '', activity = '', members = '', status = ''] of arrays) {
    const count = (mark: string): number => members.split(mark).length - 1;
    // An array without redundancy, such as RAID 0, states no counts and needs all its members.
    const implied = activity === 'inactive' ? 0 : count('[');
    const [, required = implied, active = implied] = /\[(\d+)\/(\d+)\]/.exec(status) ?? [];
    samples.add('md_disks_required', Number(required), { device });
    samples.add('md_disks', Number(active), { device, state: 'active' });
    samples.add('md_disks', count('(F)'), { device, state: 'failed' });
    samples.add('md_disks', count('(S)'), { device, state: 'spare' });
    const operation = Object.entries(OPERATIONS).find(([name]) => new RegExp(`${name} ?=`).test(status));
    const current = operation?.[1] ?? activity;
    for (const state of new Set([...STATES, current]))
      samples.add('md_state', Number(state === current), { device, state });
    const level = /\braid\d+\b/.exec(members)?.[0] ?? '';
    const tolerated = TOLERATED_LOSSES[level] ?? Number(required) - 1;
    const works = activity === 'active' && Number(required) - Number(active) <= tolerated;
    samples.add('md_broken', Number(!works && !CONTAINER.test(status)), { device });
  }
}
