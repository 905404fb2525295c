/**
 * The state file of the embedded Consul. Every write atomically replaces the whole file: configuration is
 * small and rarely changes, so this is simpler than an append-only log. A crash leaves the old file or the
 * new one.
 *
 * Line 1 is a header `{"format","version","index","sessions","services","sha256"}` with the index of each
 * table. Each further line is an entry (an array), or an object with one of `session`, `delay`, `service` and
 * `check`. The hash covers those lines. Version 1 has only entries.
 *
 * 1. A write is durable when `writeState` resolves: data synced, file renamed, directory synced.
 * 2. A file with a wrong hash, format or version is rejected and never overwritten.
 *
 * Tested by embedded-consul.spec.ts.
 */
import { createHash } from 'node:crypto';
import { readFile } from 'node:fs/promises';
import { Fault, toFault } from '@ringwatch/kernel';
import { replaceFile } from '@ringwatch/kernel/system';
import type { KvEntry } from '../kv/kv-store.ts';
import { ConsulState } from './consul-state.ts';
import { KvTable } from './kv-table.ts';
import { ServiceTable, type StoredCheck, type StoredService } from './service-table.ts';
import { SessionTable, type Session } from './session-table.ts';

const FORMAT = 'ringwatch-kv';
const VERSION = 2;

interface Header {
  readonly format: string;
  readonly version: number;
  readonly index: number;
  readonly sessions?: number;
  readonly services?: number;
  readonly sha256: string;
}

type EntryLine = readonly [
  key: string,
  valueBase64: string,
  flags: number | string,
  createIndex: number,
  modifyIndex: number,
  lockIndex?: number,
  session?: string,
];

type Line =
  | { readonly session: Session }
  | { readonly delay: readonly [key: string, delayMs: number] }
  | { readonly service: StoredService }
  | { readonly check: StoredCheck };

/**
 * Reads the state. A missing file is an empty store.
 * @throws {Fault} `data_loss` if the file is corrupt, `failed_precondition` if a newer version wrote it.
 */
export async function readState(path: string): Promise<ConsulState> {
  let text: string;
  try {
    text = await readFile(path, 'utf8');
  } catch (error) {
    if ((error as NodeJS.ErrnoException).code === 'ENOENT') return new ConsulState();
    const isFolder = (error as NodeJS.ErrnoException).code === 'EISDIR';
    throw toFault(error, isFolder ? 'failed_precondition' : 'unavailable');
  }
  const end = text.indexOf('\n');
  const header = parse(path, text.slice(0, Math.max(0, end))) as Header;
  if (header.format !== FORMAT) throw damaged(path, 'it is not a state file');
  if (header.version > VERSION) {
    const detail = `${path} has format version ${header.version} (supported: ${VERSION}); upgrade`;
    throw new Fault('failed_precondition', detail, { reason: 'kv_file_version' });
  }
  const body = text.slice(end + 1);
  if (sha256(body) !== header.sha256) throw damaged(path, 'its checksum does not match');
  const lines = body.split('\n').filter((line) => line !== '');
  return stateOf(
    header,
    lines.map((line) => parse(path, line) as EntryLine | Line),
  );
}

function stateOf(header: Header, lines: readonly (EntryLine | Line)[]): ConsulState {
  const { index, sessions = 1, services = 1 } = header;
  const entries = lines.filter((line): line is EntryLine => Array.isArray(line)).map(entryOf);
  const others = lines.filter((line): line is Line => !Array.isArray(line));
  const table = SessionTable.of(
    sessions,
    others.flatMap((line) => ('session' in line ? [line.session] : [])),
    others.flatMap((line) => ('delay' in line ? [line.delay] : [])),
  );
  const registered = ServiceTable.of(
    services,
    others.flatMap((line) => ('service' in line ? [line.service] : [])),
    others.flatMap((line) => ('check' in line ? [line.check] : [])),
  );
  return new ConsulState(new KvTable(index, entries, table), table, registered);
}

/**
 * Replaces the file with `state`.
 * @throws {Fault} `unavailable` if the disk write fails; the old file remains.
 */
export async function writeState(path: string, { kv, sessions, services }: ConsulState): Promise<void> {
  const lines: readonly (EntryLine | Line)[] = [
    ...Array.from(kv.entries, lineOf),
    ...sessions.all.map((session) => ({ session })),
    ...sessions.delays.map((delay) => ({ delay })),
    ...services.services.map((service) => ({ service })),
    ...services.checks.map((check) => ({ check })),
  ];
  const body = lines.map((line) => `${JSON.stringify(line)}\n`).join('');
  const header: Header = {
    format: FORMAT,
    version: VERSION,
    index: kv.index,
    sessions: sessions.index,
    services: services.index,
    sha256: sha256(body),
  };
  try {
    await replaceFile(path, `${JSON.stringify(header)}\n${body}`);
  } catch (error) {
    throw new Fault('unavailable', `could not write ${path}`, { cause: error, reason: 'kv_disk_failed' });
  }
}

function lineOf(entry: KvEntry): EntryLine {
  const { key, value, flags, createIndex, modifyIndex, lockIndex, session } = entry;
  const lock = session === undefined ? ([lockIndex] as const) : ([lockIndex, session] as const);
  const flagsText = typeof flags === 'bigint' ? String(flags) : flags;
  return [key, value.toString('base64'), flagsText, createIndex, modifyIndex, ...lock];
}

function entryOf(line: EntryLine): KvEntry {
  const [key, valueBase64, flagsText, createIndex, modifyIndex, lockIndex = 0, session] = line;
  const value = Buffer.from(valueBase64, 'base64');
  const held = session === undefined ? {} : { session };
  const flags = typeof flagsText === 'string' ? BigInt(flagsText) : flagsText;
  return { key, value, flags, createIndex, modifyIndex, lockIndex, ...held };
}

function parse(path: string, line: string): unknown {
  try {
    return JSON.parse(line) as unknown;
  } catch {
    throw damaged(path, 'it cannot be parsed');
  }
}

function damaged(path: string, why: string): Fault {
  const detail = `${path} is corrupt: ${why}. Restore it or move it away`;
  return new Fault('data_loss', detail, { reason: 'kv_file_damaged' });
}

function sha256(text: string): string {
  return createHash('sha256').update(text).digest('hex');
}
