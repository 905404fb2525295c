/** Parses selected fields of `/proc/meminfo`, `/proc/vmstat` and the protocol statistics in `/proc/net`. */
import { formatSeriesKey, KERNEL_FIELDS } from '@ringwatch/metrics';
import type { Samples } from './samples.ts';

const MEMINFO = keysOf('meminfo_bytes');
const HUGE_PAGES = keysOf('meminfo_huge_pages');
const VMSTAT = keysOf('vmstat_total');
const NETSTAT = keysOf('netstat_total');
const SOCKSTAT = keysOf('sockstat');
const VMSTAT_LINE = new RegExp(`^(${KERNEL_FIELDS.vmstat_total.join('|')}) (\\d+)$`, 'gm');

export function addMemoryDetails(text: string, samples: Samples): void {
  for (const [, name = '', part, kib] of text.matchAll(/^(\w+)(?:\((\w+)\))?: +(\d+) kB$/gm)) {
    const bytes = Number(kib) * 1_024;
    // An underflowed counter appears as a huge number.
    if (bytes < 2 ** 64) add(samples, MEMINFO.get(part === undefined ? name : `${name}_${part}`), bytes);
  }
  for (const [, field = '', pages] of text.matchAll(/^HugePages_(\w+): +(\d+)$/gm))
    add(samples, HUGE_PAGES.get(field), Number(pages));
}

export function addVmstat(text: string, samples: Samples): void {
  for (const [, field = '', count] of text.matchAll(VMSTAT_LINE))
    add(samples, VMSTAT.get(field), Number(count));
}

/** `snmp` and `netstat` have two lines per protocol: its field names, and their values. */
export function addNetstat(text: string, samples: Samples): void {
  for (const [, protocol = '', header = '', counts = ''] of text.matchAll(/^(\w+): (.*)\n\1: (.*)$/gm)) {
    const prefix = `${protocol}_`;
    const fields = KERNEL_FIELDS.netstat_total.filter((field) => field.startsWith(prefix));
    if (fields.length === 0) continue;
    const names = header.split(' ');
    const values = counts.split(' ');
    for (const field of fields)
      add(samples, NETSTAT.get(field), Number(values[names.indexOf(field.slice(prefix.length))]));
  }
}

/** A line has a protocol, and then pairs of a name and a value. */
export function addSockstat(text: string, samples: Samples): void {
  for (const [, protocol = '', pairs = ''] of text.matchAll(/^(\w+): (.*)$/gm))
    for (const [, name = '', value] of pairs.matchAll(/(\w+) (\d+)/g))
      add(samples, SOCKSTAT.get(`${protocol}_${name}`), Number(value));
}

/** The series key of each field. */
function keysOf(metric: keyof typeof KERNEL_FIELDS): ReadonlyMap<string, string> {
  return new Map(KERNEL_FIELDS[metric].map((field) => [field, formatSeriesKey(metric, { field })]));
}

function add(samples: Samples, key: string | undefined, value: number): void {
  if (key !== undefined) samples.add(key, value);
}
