/** Network links, from `/sys/class/net`. A driver may query its hardware, so reads use a thread. */
import { readdirSync } from 'node:fs';
import type { SlowSource } from '../extra/extra-source.ts';
import { Samples } from '../proc/samples.ts';
import { ifPresent, readOnThread } from '../read-text.ts';
import type { ReportedInterfaces } from './net-interfaces.ts';

const LINKS_MAX = 64;
const BYTES_PER_MEGABIT = 125_000;

/** @param sys where sysfs is mounted. */
export function linkSource(sys: string, reported: ReportedInterfaces): SlowSource {
  const net = `${sys}/class/net`;
  return {
    periodMs: 10_000,
    async read() {
      const samples = new Samples();
      const devices = [...reported(ifPresent(() => readdirSync(net)) ?? [])].filter((name) => name !== 'lo');
      for (const device of devices.slice(0, LINKS_MAX)) {
        const numberOf = async (file: string): Promise<number> =>
          Number.parseInt((await readOnThread(`${net}/${device}/${file}`)) ?? '', 10);
        const state = await readOnThread(`${net}/${device}/operstate`);
        if (state === undefined) continue;
        samples.add('network_up', Number(state.trim() === 'up'), { device });
        samples.add('network_carrier', await numberOf('carrier'), { device });
        samples.add('network_mtu_bytes', await numberOf('mtu'), { device });
        // A virtual or disconnected link has the speed -1.
        const megabits = await numberOf('speed');
        if (megabits > 0) samples.add('network_speed_bytes', megabits * BYTES_PER_MEGABIT, { device });
      }
      return samples;
    },
  };
}
