/** Parses `/proc/diskstats` (the kernel's iostats.rst), skipping devices whose traffic another one counts. */
import { countedByName, type CountedDevices } from '../sys/block-devices.ts';
import { fieldsOf, type Samples } from './samples.ts';

/** The kernel counts 512-byte sectors, regardless of the disk's sector size. */
const SECTOR_BYTES = 512;
const count = (value: number): number => value;
const bytes = (sectors: number): number => sectors * SECTOR_BYTES;
const seconds = (ms: number): number => ms / 1_000;
/** In the order of the fields. */
const COLUMNS = [
  ['disk_reads_total', count],
  ['disk_reads_merged_total', count],
  ['disk_read_bytes_total', bytes],
  ['disk_read_seconds_total', seconds],
  ['disk_writes_total', count],
  ['disk_writes_merged_total', count],
  ['disk_written_bytes_total', bytes],
  ['disk_write_seconds_total', seconds],
  ['disk_io_in_flight', count],
  ['disk_io_seconds_total', seconds],
  ['disk_io_weighted_seconds_total', seconds],
] as const;

export function addDiskstats(text: string, samples: Samples, counted: CountedDevices = countedByName): void {
  const lines = fieldsOf(text);
  const wanted = counted(lines.map(([, , device = '']) => device));
  for (const [, , device = '', ...fields] of lines) {
    if (!wanted.has(device)) continue;
    for (const [i, [name, convert]] of COLUMNS.entries())
      samples.add(name, convert(Number(fields[i])), { device });
  }
}
