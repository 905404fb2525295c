/** The commands on one folder of a Redis bucket. All its keys share a slot. */
import { redisFault, scriptCommand, type KeyedCommand, type RedisClient } from '@ringwatch/redis-client';
import type { Keyspace } from '@ringwatch/redis-keyspace';
import {
  APPEND_BLOCK_PIECE,
  BLOCK_FIELDS,
  BLOCK_PIECE_BYTES,
  countBlockPieces,
  formatBlockEntry,
  MOVE_BLOCK_ENTRY,
  parseBlockEntry,
  type BlockEntry,
} from '@ringwatch/redis-keyspace/internal';
import type { ByteRange } from '../../format/part.ts';
import { bucketFull, bucketUnavailable } from '../bucket-fault.ts';

/** One pipeline has at most this many commands, so that each meets the client's timeout. */
const PIPELINE_COMMANDS_MAX = 64;

export class RedisFolder {
  readonly key: string;

  constructor(
    private readonly client: RedisClient,
    private readonly keyspace: Keyspace,
    private readonly folder: string,
  ) {
    this.key = keyspace.blockFolder(folder);
  }

  /** Sends a command to the folder's primary. @throws {Fault} as every method. */
  async call(name: string, ...args: (string | number)[]): Promise<unknown> {
    const [reply] = await this.#send([{ key: this.key, name, args }]);
    return reply;
  }

  /** Returns the entries by field. */
  async entries(): Promise<Map<string, BlockEntry>> {
    const reply = (await this.call('hgetall', this.key)) as Record<string, string>;
    const entries = new Map<string, BlockEntry>();
    for (const [field, text] of Object.entries(reply)) {
      const entry = parseBlockEntry(text);
      if (entry !== undefined) entries.set(field, entry);
    }
    return entries;
  }

  async find(field: string): Promise<BlockEntry | undefined> {
    const text = (await this.call('hget', this.key, field)) as string | null;
    return parseBlockEntry(text ?? '');
  }

  /** Adds the last piece of `next`. Returns false if the upload is not at `previous`. */
  async append(previous: BlockEntry | undefined, next: BlockEntry, bytes: Buffer): Promise<boolean> {
    const keys = [this.key, this.#pieceKey(next, countBlockPieces(next) - 1)];
    const expected = previous === undefined ? '' : formatBlockEntry(previous);
    const args = [BLOCK_FIELDS.upload + next.upload, expected, formatBlockEntry(next), bytes];
    const [reply] = await this.#send([scriptCommand(APPEND_BLOCK_PIECE, { keys, args })]);
    return reply === 1;
  }

  /** Returns false if the field `from` does not have the entry. */
  async move(entry: BlockEntry, from: string, to: string): Promise<boolean> {
    const args = [from, formatBlockEntry(entry), to];
    const [reply] = await this.#send([scriptCommand(MOVE_BLOCK_ENTRY, { keys: [this.key], args })]);
    return reply === 1;
  }

  /** Deletes an entry with its pieces, unless the field has changed. */
  async discard(field: string, entry: BlockEntry | undefined): Promise<void> {
    if (entry === undefined) return;
    const garbage = BLOCK_FIELDS.garbage + entry.upload;
    const isGarbage = await this.move(entry, field, garbage);
    if (!isGarbage) return;
    const keys = Array.from({ length: countBlockPieces(entry) }, (_, piece) => this.#pieceKey(entry, piece));
    await this.#send(keys.map((key) => ({ key, name: 'unlink', args: [key] })));
    await this.call('hdel', this.key, garbage);
  }

  /** Returns undefined if any byte is missing. */
  async read(entry: BlockEntry, ranges: readonly ByteRange[]): Promise<Buffer[] | undefined> {
    if (ranges.some(({ offset, size }) => offset + size > entry.bytes)) return undefined;
    const commands = ranges.map((range) => this.#rangeCommands(entry, range));
    const replies = (await this.#send(commands.flat())) as Buffer[];
    const parts = commands.map(({ length }) => {
      return length === 1 ? (replies.shift() as Buffer) : Buffer.concat(replies.splice(0, length));
    });
    return parts.every((part, i) => part.length === ranges[i]?.size) ? parts : undefined;
  }

  #rangeCommands(entry: BlockEntry, { offset, size }: ByteRange): KeyedCommand[] {
    const commands: KeyedCommand[] = [];
    for (let at = offset; at < offset + size;) {
      const key = this.#pieceKey(entry, Math.floor(at / BLOCK_PIECE_BYTES));
      const first = at % BLOCK_PIECE_BYTES;
      const length = Math.min(BLOCK_PIECE_BYTES - first, offset + size - at);
      commands.push({ key, name: 'getrange', args: [key, first, first + length - 1], isBinary: true });
      at += length;
    }
    return commands;
  }

  #pieceKey({ upload }: BlockEntry, piece: number): string {
    return this.keyspace.blockPiece(this.folder, upload, piece);
  }

  async #send(commands: readonly KeyedCommand[]): Promise<unknown[]> {
    const values: unknown[] = [];
    for (let from = 0; from < commands.length; from += PIPELINE_COMMANDS_MAX) {
      for (const [error, value] of await this.client.send(
        commands.slice(from, from + PIPELINE_COMMANDS_MAX),
      )) {
        if (error !== null) throw toBucketFault(error);
        values.push(value);
      }
    }
    return values;
  }
}

function toBucketFault(error: Error): Error {
  if (/\bOOM\b/.test(error.message))
    return bucketFull(
      'Redis is out of memory; raise maxmemory, or shorten the retention and run ringwatch retention apply',
    );
  return bucketUnavailable(`${redisFault(error).detail}; check the server and the ACL of its user`, error);
}
