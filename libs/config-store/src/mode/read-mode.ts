/** The read mode, which is stored in the source of truth and reaches readers through the Redis copy. */
import type { KvEntry } from '@ringwatch/consul-client';
import { canonicalJson } from '../canonical-json.ts';
import type { NamespaceKv } from '../namespace.ts';

const FORMAT = 1;

export const READ_MODES = ['dual', 'redis-first'] as const;
/** In `dual`, readers follow both stores. In `redis-first`, they follow Consul only as a fallback. */
export type ReadMode = (typeof READ_MODES)[number];

export interface ModeRecord {
  readonly mode: ReadMode;
  /** The time of the last switch in Unix milliseconds, and its author, if known. */
  readonly atMs?: number;
  readonly by?: string;
}

/** An absent or unreadable record means `dual`, which is always safe. */
export function decodeMode(entry: KvEntry | undefined): ModeRecord {
  try {
    const { format, mode, atMs, by } = JSON.parse(String(entry?.value)) as Record<string, unknown>;
    const known = READ_MODES.find((one) => one === mode);
    if (format !== FORMAT || known === undefined) return { mode: 'dual' };
    return { mode: known, ...(typeof atMs === 'number' && { atMs }), ...(typeof by === 'string' && { by }) };
  } catch {
    return { mode: 'dual' };
  }
}

export async function readMode({ kv, namespace }: NamespaceKv): Promise<ModeRecord> {
  return decodeMode(await kv.get(namespace.layout.modeKey));
}

export async function writeMode({ kv, namespace }: NamespaceKv, record: ModeRecord): Promise<void> {
  await kv.put(namespace.layout.modeKey, canonicalJson({ format: FORMAT, ...record }));
}
