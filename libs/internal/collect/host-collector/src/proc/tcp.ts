/** TCP segment counters from `/proc/net/snmp`, and sockets per state from `/proc/net/tcp` and `tcp6`. */
import { closeSync, constants, openSync } from 'node:fs';
import { NO_READING, type SlowSource } from '../extra/extra-source.ts';
import { ifPresent, readChunk } from '../read-text.ts';
import { Samples } from './samples.ts';

const COUNTERS = [
  ['CurrEstab', 'tcp_connections'],
  ['OutSegs', 'tcp_sent_segments_total'],
  ['RetransSegs', 'tcp_retransmitted_segments_total'],
] as const;

/** In the order of the kernel's state numbers, which start at 1. */
const STATES = [
  'established',
  'syn_sent',
  'syn_recv',
  'fin_wait1',
  'fin_wait2',
  'time_wait',
  'close',
  'close_wait',
  'last_ack',
  'listen',
  'closing',
] as const;
const SOCKET_LINE = /^ *\d+: \S+ \S+ ([0-9A-F]{2}) /gm;
const CHUNK_BYTES = 16 * 1024;

export function addSnmp(text: string, samples: Samples): void {
  const [names = [], values = []] = (text.match(/^Tcp: .*/gm) ?? []).map((line) => line.split(' '));
  for (const [field, name] of COUNTERS) samples.add(name, Number(values[names.indexOf(field)]));
}

/** @param net the folder of `tcp` and `tcp6`. */
export function tcpStateSource(net: string): SlowSource {
  const buffer = Buffer.allocUnsafe(CHUNK_BYTES);
  return {
    periodMs: 10_000,
    async read() {
      const counts = new Map<number, number>();
      const hasIpv4 = await countSockets(`${net}/tcp`, buffer, counts);
      const hasIpv6 = await countSockets(`${net}/tcp6`, buffer, counts);
      if (!hasIpv4 && !hasIpv6) return NO_READING;
      const samples = new Samples();
      for (const [i, state] of STATES.entries())
        samples.add('tcp_sockets', counts.get(i + 1) ?? 0, { state });
      return samples;
    },
  };
}

/** Streams the file, which has 150 bytes per socket. Returns false if it does not exist. */
async function countSockets(path: string, buffer: Buffer, counts: Map<number, number>): Promise<boolean> {
  const fd = ifPresent(() => openSync(path, constants.O_RDONLY | constants.O_NONBLOCK));
  if (fd === undefined) return false;
  try {
    for (let rest = ''; ;) {
      const chunk = await readChunk(fd, buffer, 'latin1');
      if (chunk === '') return true;
      const text = rest + chunk;
      const end = text.lastIndexOf('\n') + 1;
      for (const [, hex = ''] of text.slice(0, end).matchAll(SOCKET_LINE)) {
        const state = Number.parseInt(hex, 16);
        counts.set(state, (counts.get(state) ?? 0) + 1);
      }
      rest = text.slice(end, end + CHUNK_BYTES);
    }
  } finally {
    closeSync(fd);
  }
}
