/** The file with which a data folder remembers the addresses that `start --listen` gave to its agents. */
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { quoteShell } from '@ringwatch/kernel/internal/text';
import { replaceFile } from '@ringwatch/kernel/system';
import type { Ports } from '../ports.ts';
import type { ListenOption } from './listen-option.ts';

const FILE = 'listen.json';
const FORMAT = 1;

export interface ListenRecord extends ListenOption {
  /** The ports that leave loopback. */
  readonly ports: Ports;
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
export function describeClosedListeners({ address, publicHost }: ListenRecord): string {
  const advertise = publicHost === address ? '' : ` --advertise ${quoteShell(publicHost)}`;
  return (
    'enrolled agents cannot connect: without --listen, the system binds to loopback, ' +
    'without TLS and tokens. The agents buffer their reports; ' +
    `to admit them again, start with --listen ${quoteShell(address)}${advertise} --save`
  );
}
