/**
 * The objects of one folder of a bucket. An object is a series of pieces, and the folder's hash has an entry
 * for each series: first as `upload:ID`, then as `object:FILE`, and last as `garbage:ID`. So every piece has
 * an entry at all times, and an object appears and disappears in one step.
 *
 * Tested by libs/internal/storage/history-blocks/src/bucket/redis/redis-bucket.contract.spec.ts.
 */
import type { Script } from './script.ts';

/** With the header of a Redis string, a piece fills an allocation of 128 KiB. */
export const BLOCK_PIECE_BYTES = 128 * 1024 - 32;

/** The field `version`, and the prefixes of the other fields. */
export const BLOCK_FIELDS = {
  version: 'version',
  upload: 'upload:',
  object: 'object:',
  garbage: 'garbage:',
} as const;

export interface BlockEntry {
  /** A random id, which is part of the keys of the pieces. */
  readonly upload: string;
  readonly bytes: number;
  /** The time of the last piece, in Unix milliseconds. */
  readonly writtenMs: number;
}

export function formatBlockEntry({ upload, bytes, writtenMs }: BlockEntry): string {
  return `${upload} ${bytes} ${writtenMs}`;
}

export function parseBlockEntry(text: string): BlockEntry | undefined {
  const [, upload, bytes, writtenMs] = /^(\w+) (\d{1,12}) (\d{1,15})$/.exec(text) ?? [];
  return upload === undefined ? undefined : { upload, bytes: Number(bytes), writtenMs: Number(writtenMs) };
}

/** An empty object has one empty piece. */
export function countBlockPieces({ bytes }: BlockEntry): number {
  return Math.max(1, Math.ceil(bytes / BLOCK_PIECE_BYTES));
}

/**
 * Keys: the folder and the piece. Arguments: the field, its expected entry or '', its next entry, and the
 * bytes. Returns 0 if the entry differs, as after a failover that lost the previous piece.
 */
export const APPEND_BLOCK_PIECE: Script = {
  name: 'appendBlockPiece',
  lua: `
if (redis.call('HGET', KEYS[1], ARGV[1]) or '') ~= ARGV[2] then return 0 end
redis.call('HSET', KEYS[1], '${BLOCK_FIELDS.version}', '1', ARGV[1], ARGV[3])
redis.call('SET', KEYS[2], ARGV[4])
return 1
`,
};

/**
 * Key: the folder. Arguments: a field, its expected entry, and the field to which the entry moves. An entry
 * that it replaces becomes garbage. Returns 0 if the entry differs. The first write is a deletion, so that
 * a full Redis runs the script.
 */
export const MOVE_BLOCK_ENTRY: Script = {
  name: 'moveBlockEntry',
  lua: `
if redis.call('HGET', KEYS[1], ARGV[1]) ~= ARGV[2] then return 0 end
redis.call('HDEL', KEYS[1], ARGV[1])
local replaced = redis.call('HGET', KEYS[1], ARGV[3])
if replaced then
  redis.call('HSET', KEYS[1], '${BLOCK_FIELDS.garbage}' .. string.match(replaced, '^%S*'), replaced)
end
redis.call('HSET', KEYS[1], ARGV[3], ARGV[2])
return 1
`,
};
