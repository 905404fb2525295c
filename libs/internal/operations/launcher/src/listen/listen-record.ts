/** The file with which a data folder remembers the addresses that `start --listen` gave to its agents. */
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { quoteShell } from '@ringwatch/kernel/text';
import { replaceFile } from '@ringwatch/kernel/system';
import type { Ports } from '../ports.ts';
import { formatAdvertise, type ListenOption } from './listen-option.ts';

const FILE = 'listen.json';
const FORMAT = 1;

export interface ListenRecord extends ListenOption {
  /** The ports that leave loopback. */
  readonly ports: Ports;
  readonly move?: AddressMove | undefined;
}

/** The last change of the address at which joined machines reach the first broker. */
export interface AddressMove {
  readonly atMs: number;
  /** The flags of `ringwatch start` that undo it. */
  readonly flags: string;
}

/** Returns the port at which joined machines reach the first broker. */
export function findAgentPort({ publicPorts, ports }: ListenRecord): number | undefined {
  return publicPorts?.[1] ?? ports['brokerGrpc'];
}

/** Returns the move that this start makes, if any. */
export function findMove(before: ListenRecord | undefined, now: ListenRecord): AddressMove | undefined {
  if (before === undefined) return undefined;
  const flags: string[] = [];
  const { brokerGrpc: port } = before.ports;
  const isMoved = before.publicHost !== now.publicHost || findAgentPort(before) !== findAgentPort(now);
  if (!isMoved) return undefined;
  if (formatAdvertise(before) !== formatAdvertise(now))
    flags.push(`--listen ${quoteShell(before.address)} --advertise ${quoteShell(formatAdvertise(before))}`);
  // The gRPC port is the second of the consecutive ports.
  if (port !== undefined && port !== now.ports['brokerGrpc']) flags.push(`--port-base ${port - 1}`);
  return flags.length === 0 ? undefined : { atMs: Date.now(), flags: flags.join(' ') };
}

/** The record only keeps ports stable and causes warnings, so an unreadable record counts as absent. */
export function readListenRecord(data: string): ListenRecord | undefined {
  try {
    const { format, ...record } = JSON.parse(readFileSync(join(data, FILE), 'utf8')) as ListenRecord & {
      readonly format: unknown;
    };
    const hasHosts = typeof record.address === 'string' && typeof record.publicHost === 'string';
    const hasPorts = Object.values(record.ports).every((port) => Number.isInteger(port));
    return format === FORMAT && hasHosts && hasPorts ? record : undefined;
  } catch {
    return undefined;
  }
}

export function writeListenRecord(data: string, record: ListenRecord): Promise<void> {
  return replaceFile(join(data, FILE), `${JSON.stringify({ format: FORMAT, ...record })}\n`);
}

/** The warning of a start without `--listen` on a folder that has had the flag. */
export function describeClosedListeners(record: ListenRecord): string {
  const { address } = record;
  const advertised = formatAdvertise(record);
  const advertise = advertised === address ? '' : ` --advertise ${quoteShell(advertised)}`;
  return (
    'enrolled agents cannot connect: without --listen, the system binds to loopback, ' +
    'without TLS and tokens. The agents buffer their reports; ' +
    `to admit them again, start with --listen ${quoteShell(address)}${advertise}`
  );
}
