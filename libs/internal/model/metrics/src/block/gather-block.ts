import { assert, Fault } from '@ringwatch/kernel';
import type { Schema } from '../schema.ts';
import { Block, BLOCK_HEADER_BYTES, FLAG_LATE } from './block.ts';
import { writeHeader, writeTable, type KnowsSchema } from './write-block.ts';

/** A subset of the records of a block. */
export interface Selection {
  readonly block: Block;
  /** The resolved schemas, in the order of the block's schema table. */
  readonly schemas: readonly (Schema | Fault)[];
  /** Offsets of the selected records. Their schemas must have resolved without a fault. */
  readonly records: readonly number[];
}

/** Groups the records of `block` by `keyOf`. Records for which it returns undefined are skipped. */
export function selectRecords(
  { block, schemas }: Pick<Selection, 'block' | 'schemas'>,
  keyOf: (at: number, i: number) => number | undefined,
): Map<number, Selection & { readonly positions: readonly number[] }> {
  const selections = new Map<
    number,
    Selection & { readonly records: number[]; readonly positions: number[] }
  >();
  for (let at = block.start, i = 0; at < block.end; at = block.next(at), i++) {
    const key = keyOf(at, i);
    if (key === undefined) continue;
    let selection = selections.get(key);
    if (selection === undefined) {
      selection = { block, schemas, records: [], positions: [] };
      selections.set(key, selection);
    }
    selection.records.push(at);
    selection.positions.push(i);
  }
  return selections;
}

/** Returns the total size of the selected records, in bytes. */
export function selectedBytes({ block, records }: Selection): number {
  let bytes = 0;
  for (const at of records) bytes += block.next(at) - at;
  return bytes;
}

export interface GatherOptions {
  /** Omits the keys of schemas that the receiver already has. */
  readonly knows?: KnowsSchema;
  /** Allocates the buffer for the new block. */
  readonly allocate?: (bytes: number) => Buffer;
  /** Positions of the records to flag as late, in ascending order. */
  readonly late?: readonly number[];
}

/**
 * Copies the selected records, in order and without decoding them, into one new block. Its schema table holds
 * only the schemas that these records use.
 */
export function gatherBlock(selections: readonly Selection[], options: GatherOptions = {}): Buffer {
  const { knows = () => false, allocate = Buffer.allocUnsafeSlow, late = [] } = options;
  const indexes = new Map<string, number>();
  const named: Schema[] = [];
  const indexesOf = selections.map(({ block, schemas, records }) => {
    const own: (number | undefined)[] = [];
    for (const at of records) {
      const index = block.schemaAt(at);
      own[index] ??= schemaIndexOf(schemas[index], indexes, named);
    }
    return own;
  });
  const table = writeTable(named, knows);
  const bytes = selections.reduce((sum, selection) => sum + selectedBytes(selection), 0);
  const gathered = allocate(BLOCK_HEADER_BYTES + table.length + bytes);
  const records = selections.reduce((sum, selection) => sum + selection.records.length, 0);
  writeHeader(gathered, { schemas: named.length, records, tableBytes: table.length });
  let to = BLOCK_HEADER_BYTES + table.copy(gathered, BLOCK_HEADER_BYTES);
  let written = 0;
  let lateCount = 0;
  for (const [i, selection] of selections.entries()) {
    const { block } = selection;
    for (const at of selection.records) {
      const end = to + block.bytes.copy(gathered, to, at, block.next(at));
      gathered.writeUInt16LE(indexesOf[i]?.[block.schemaAt(at)] as number, to + 4);
      if (late[lateCount] === written++) {
        gathered.writeUInt16LE(gathered.readUInt16LE(to + 10) | FLAG_LATE, to + 10);
        lateCount++;
      }
      to = end;
    }
  }
  return gathered;
}

/**
 * Concatenates the schema tables and the records of blocks that are not validated yet. The tables must have
 * fewer than 65,536 entries in all.
 */
export function joinBlocks(blocks: readonly Block[]): Block {
  if (blocks.length === 1) return blocks[0] as Block;
  const tableBytes = blocks.reduce((sum, { start }) => sum + start - BLOCK_HEADER_BYTES, 0);
  const recordBytes = blocks.reduce((sum, { start, end }) => sum + end - start, 0);
  const joined = Buffer.allocUnsafe(BLOCK_HEADER_BYTES + tableBytes + recordBytes);
  const counts = { schemas: 0, records: 0, tableBytes };
  let tableEnd = BLOCK_HEADER_BYTES;
  let end = BLOCK_HEADER_BYTES + tableBytes;
  for (const block of blocks) {
    tableEnd += block.bytes.copy(joined, tableEnd, BLOCK_HEADER_BYTES, block.start);
    const shift = end - block.start;
    end += block.bytes.copy(joined, end, block.start);
    for (let at = block.start; at < block.end; at = block.next(at))
      joined.writeUInt16LE(counts.schemas + block.schemaAt(at), shift + at + 4);
    counts.schemas += block.schemas.length;
    counts.records += block.count;
  }
  writeHeader(joined, counts);
  return new Block(joined);
}

function schemaIndexOf(
  schema: Schema | Fault | undefined,
  indexes: Map<string, number>,
  named: Schema[],
): number {
  assert(schema !== undefined && !(schema instanceof Fault), 'a selected record must have a known schema');
  const known = indexes.get(schema.hash);
  if (known !== undefined) return known;
  indexes.set(schema.hash, named.length);
  return named.push(schema) - 1;
}
