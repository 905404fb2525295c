/**
 * The time zones of the template function `tz`. Offsets come from `Temporal`, which knows neither
 * abbreviations such as JST nor daylight saving time. Those come from the system's zone files (RFC 8536), if
 * it has them.
 */
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import type { TimeZone } from '@ringwatch/alerting';

type Period = ReturnType<TimeZone['periodAt']>;

interface Transition extends Period {
  readonly atMs: number;
}

const ZONE_FOLDER = '/usr/share/zoneinfo';
/** A name may come from a label, and must not leave the folder. */
const NAME = /^[A-Z][\w+/-]{1,63}$/;
const CACHED_MAX = 128;
const HEADER_BYTES = 44;
const COUNTS_OFFSET = 20;
const TYPE_BYTES = 6;
/** The size of an item of the 32-bit block, for each count of the header. */
const FIRST_BLOCK_ITEM_BYTES = [1, 1, 8, 5, TYPE_BYTES, 1];

const zones = new Map<string, TimeZone | undefined>();

export function findZone(name: string): TimeZone | undefined {
  if (zones.size > CACHED_MAX) zones.clear();
  if (!zones.has(name)) zones.set(name, loadZone(name, ZONE_FOLDER));
  return zones.get(name);
}

export function loadZone(name: string, folder: string): TimeZone | undefined {
  if (!NAME.test(name) || !isKnownZone(name)) return undefined;
  const transitions = readTransitions(join(folder, name));
  const periodAt = (unixMs: number): Period => {
    const time = Temporal.Instant.fromEpochMilliseconds(Math.floor(unixMs)).toZonedDateTimeISO(name);
    const offsetSeconds = time.offsetNanoseconds / 1e9;
    // A file need not list future transitions, so the latest period with this offset stands for them.
    const period = transitions.findLast((one) => one.atMs <= unixMs && one.offsetSeconds === offsetSeconds);
    return period ?? { offsetSeconds, abbreviation: time.offset.slice(0, 6).replace(':', ''), isDst: false };
  };
  return { name, periodAt };
}

function isKnownZone(name: string): boolean {
  try {
    Temporal.Instant.fromEpochMilliseconds(0).toZonedDateTimeISO(name);
    return true;
  } catch {
    return false;
  }
}

function readTransitions(path: string): Transition[] {
  try {
    return decodeTransitions(readFileSync(path));
  } catch {
    // Without a valid file, the zone's abbreviation is its offset.
    return [];
  }
}

function decodeTransitions(file: Buffer): Transition[] {
  const readCount = (header: number, i: number): number => file.readUInt32BE(header + COUNTS_OFFSET + 4 * i);
  const header = FIRST_BLOCK_ITEM_BYTES.reduce(
    (sum, bytes, i) => sum + bytes * readCount(0, i),
    HEADER_BYTES,
  );
  const count = readCount(header, 3);
  const timesAt = header + HEADER_BYTES;
  const indicesAt = timesAt + 8 * count;
  const typesAt = indicesAt + count;
  const namesAt = typesAt + TYPE_BYTES * readCount(header, 4);
  const readPeriod = (type: number): Period => {
    const at = typesAt + TYPE_BYTES * type;
    const nameAt = namesAt + file.readUInt8(at + 5);
    return {
      offsetSeconds: file.readInt32BE(at),
      isDst: file.readUInt8(at + 4) === 1,
      abbreviation: file.toString('ascii', nameAt, file.indexOf(0, nameAt)),
    };
  };
  const transitions = [{ ...readPeriod(0), atMs: -Infinity }];
  for (let i = 0; i < count; i++) {
    const atMs = Number(file.readBigInt64BE(timesAt + 8 * i)) * 1_000;
    transitions.push({ ...readPeriod(file.readUInt8(indicesAt + i)), atMs });
  }
  return transitions;
}
