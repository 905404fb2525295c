/** Parses `/proc/diskstats` (the kernel's iostats.rst), skipping devices whose traffic another one counts. */
import { countedByName, type CountedDevices } from '../sys/block-devices.ts';
import { fieldsOf, type Samples } from './samples.ts';

/** The kernel counts 512-byte sectors, regardless of the disk's sector size. */
const SECTOR_BYTES = 512;

export function addDiskstats(text: string, samples: Samples, counted: CountedDevices = countedByName): void {
  const lines = fieldsOf(text);
  const wanted = counted(lines.map(([, , device = '']) => device));
  for (const [, , device = '', ...fields] of lines) {
    if (!wanted.has(device)) continue;
    const [reads, , sectorsRead, , writes, , sectorsWritten, , , busyMs] = fields.map(Number);
    const labels = { device };
    samples.add('disk_reads_total', reads ?? Number.NaN, labels);
    samples.add('disk_writes_total', writes ?? Number.NaN, labels);
    samples.add('disk_read_bytes_total', (sectorsRead ?? Number.NaN) * SECTOR_BYTES, labels);
    samples.add('disk_written_bytes_total', (sectorsWritten ?? Number.NaN) * SECTOR_BYTES, labels);
    samples.add('disk_io_seconds_total', (busyMs ?? Number.NaN) / 1_000, labels);
  }
}
