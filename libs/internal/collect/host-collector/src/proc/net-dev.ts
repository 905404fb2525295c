/**
 * Parses `/proc/net/dev`: traffic per interface. The first number may follow the colon directly: `eth0:123`.
 */
import { reportedByName, type ReportedInterfaces } from '../sys/net-interfaces.ts';
import type { Samples } from './samples.ts';

const COLUMNS: readonly (readonly [column: number, name: string])[] = [
  [0, 'network_receive_bytes_total'],
  [1, 'network_receive_packets_total'],
  [2, 'network_receive_errors_total'],
  [3, 'network_receive_drops_total'],
  [8, 'network_transmit_bytes_total'],
  [9, 'network_transmit_packets_total'],
  [10, 'network_transmit_errors_total'],
  [11, 'network_transmit_drops_total'],
];

export function addNetDev(
  text: string,
  samples: Samples,
  reported: ReportedInterfaces = reportedByName,
): void {
  const lines = text.split('\n').flatMap((line) => {
    const colon = line.lastIndexOf(':');
    return colon < 0 ? [] : [{ device: line.slice(0, colon).trim(), counts: line.slice(colon + 1) }];
  });
  const wanted = reported(lines.map(({ device }) => device));
  for (const { device, counts } of lines) {
    if (!wanted.has(device)) continue;
    const fields = counts.trim().split(/\s+/).map(Number);
    // An interface that has never carried traffic would add eight useless series.
    if (fields[0] === 0 && fields[8] === 0) continue;
    for (const [column, name] of COLUMNS) samples.add(name, fields[column] ?? Number.NaN, { device });
  }
}
