/**
 * Walks the trees of an lmdb file. There are no checksums, so what is found is what lmdb would stumble over:
 * pages that are not where they say, of another kind or level, named twice, or whose nodes lie outside of
 * them.
 *
 *     node    u16 × 2 data bytes, or child with the next | u16 flags | u16 key bytes | key | data
 *     data    as it is; a tree, 48 B; or 8 B page | 8 B transaction | 8 B pages of an overflow run
 *
 * 1. Each page is read once; after {@link PAGES_MAX} the rest is trusted, so that a start is not held up.
 */

/** 4 GiB of pages of 4 KiB: a few seconds. */
const PAGES_MAX = 1_048_576;
const HEADER_BYTES = 24;
const NODE_BYTES = 8;
const TREE_BYTES = 48;
const OVERFLOW_BYTES = 24;
const FLAG_BRANCH = 0x01;
const FLAG_LEAF = 0x02;
const FLAG_OVERFLOW = 0x04;
const NODE_OVERFLOW = 0x01;
const NODE_TREE = 0x02;
/** Deeper than any tree of 2^48 pages. */
const DEPTH_MAX = 32;
/** A root of this page number is none: the tree is empty. */
const NO_PAGE = 2n ** 64n - 1n;

export interface Tree {
  readonly depth: number;
  readonly root: bigint;
  /** What each key takes, where they are of one size: that of transactions in the free list. */
  readonly keyBytes?: number;
}

/** A page that has to be looked at, with its level: 1 is a leaf. */
interface Due {
  readonly number: bigint;
  readonly level: number;
  readonly keyBytes: number | undefined;
}

export class TreeWalk {
  readonly #seen: Uint8Array;
  readonly #due: Due[] = [];

  constructor(
    private readonly pageBytes: number,
    private readonly lastPage: number,
    private readonly readPage: (number: number) => Buffer | undefined,
  ) {
    this.#seen = new Uint8Array(Math.min(lastPage + 1, 2 ** 31));
  }

  /** The first thing wrong, in words. */
  flawOf(trees: readonly Tree[]): string | undefined {
    for (const tree of trees) this.#add(tree);
    for (let pages = 0; pages < PAGES_MAX; pages++) {
      const due = this.#due.pop();
      if (due === undefined) return undefined;
      if (!this.#claim(due.number, 1n)) return `page ${due.number} is outside of the file, or used twice`;
      if (!this.#isWhole(due)) return `page ${due.number} is damaged`;
    }
    return undefined;
  }

  #add({ root, depth, keyBytes }: Tree): void {
    if (root !== NO_PAGE) this.#due.push({ number: root, level: depth, keyBytes });
  }

  /** Marks pages as used; false when they are already, or are none. */
  #claim(number: bigint, count: bigint): boolean {
    if (number < 2n || count < 1n || number + count - 1n > BigInt(this.lastPage)) return false;
    for (let at = Number(number); at < Number(number + count); at++) {
      if (this.#seen[at] === 1) return false;
      this.#seen[at] = 1;
    }
    return true;
  }

  #isWhole(due: Due): boolean {
    const { number, level } = due;
    const page = this.readPage(Number(number));
    if (page === undefined || page.readBigUInt64LE(0) !== number) return false;
    if (level < 1 || level > DEPTH_MAX) return false;
    if (page.readUInt16LE(18) !== (level === 1 ? FLAG_LEAF : FLAG_BRANCH)) return false;
    // Counted from the end of the header, as the offsets of nodes are.
    const [lower, upper] = [page.readUInt16LE(20), page.readUInt16LE(22)];
    if (lower < 2 || lower % 2 !== 0 || lower > upper || upper > this.pageBytes - HEADER_BYTES) return false;
    for (let at = HEADER_BYTES; at < HEADER_BYTES + lower; at += 2) {
      const offset = page.readUInt16LE(at);
      if (offset < upper || !this.#isNode(page, HEADER_BYTES + offset, due)) return false;
    }
    return true;
  }

  #isNode(page: Buffer, at: number, { level, keyBytes }: Due): boolean {
    if (at + NODE_BYTES > this.pageBytes) return false;
    const ownKeyBytes = page.readUInt16LE(at + 6);
    const keyEnd = at + NODE_BYTES + ownKeyBytes;
    if (keyEnd > this.pageBytes) return false;
    if (level > 1) {
      this.#due.push({ number: BigInt(page.readUIntLE(at, 6)), level: level - 1, keyBytes });
      return true;
    }
    if (ownKeyBytes === 0 || (keyBytes !== undefined && ownKeyBytes !== keyBytes)) return false;
    const dataBytes = page.readUInt32LE(at);
    switch (page.readUInt16LE(at + 4)) {
      case 0:
        return keyEnd + dataBytes <= this.pageBytes;
      case NODE_OVERFLOW:
        return keyEnd + OVERFLOW_BYTES <= this.pageBytes && this.#isOverflow(page, keyEnd, dataBytes);
      case NODE_TREE: {
        if (dataBytes !== TREE_BYTES || keyEnd + TREE_BYTES > this.pageBytes) return false;
        this.#add(treeAt(page, keyEnd));
        return true;
      }
    }
    return false;
  }

  /** A run of pages of which the first alone has a header. */
  #isOverflow(page: Buffer, at: number, dataBytes: number): boolean {
    const number = page.readBigUInt64LE(at);
    const count = page.readBigUInt64LE(at + 16);
    if (HEADER_BYTES + dataBytes > Number(count) * this.pageBytes) return false;
    if (!this.#claim(number, count)) return false;
    const first = this.readPage(Number(number));
    if (first === undefined || first.readBigUInt64LE(0) !== number) return false;
    return first.readUInt16LE(18) === FLAG_OVERFLOW && BigInt(first.readUInt32LE(20)) === count;
  }
}

/** A tree as a meta, or a leaf of the main tree, holds it. */
export function treeAt(bytes: Buffer, at: number): Tree {
  return { depth: bytes.readUInt16LE(at + 6), root: bytes.readBigUInt64LE(at + 40) };
}
