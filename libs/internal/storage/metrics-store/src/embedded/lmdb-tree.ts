/**
 * Walks the trees of an lmdb file. lmdb has no checksums, so the walk finds only structural corruption: a
 * page with the wrong number, type or level, a page referenced twice, or a node outside its page.
 *
 *     node    u16 × 2 data bytes, or child with the next | u16 flags | u16 key bytes | key | data
 *     data    inline; a tree, 48 B; or 8 B page | 8 B transaction | 8 B pages of an overflow run
 *
 * Each page is read once. By default, pages beyond {@link PAGES_MAX} are trusted, which bounds the startup
 * time.
 */

/** 4 GiB of 4 KiB pages, which takes a few seconds to check. */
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
/** The root page number of an empty tree. */
const NO_PAGE = 2n ** 64n - 1n;

export interface Tree {
  readonly depth: number;
  readonly root: bigint;
  /** The key size, if it is fixed, as for the transaction IDs in the free list. */
  readonly keyBytes?: number;
}

/** A page that still has to be checked. Level 1 is a leaf. */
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

  /** Describes the first corruption found, or returns undefined. */
  flawOf(trees: readonly Tree[], pagesMax = PAGES_MAX): string | undefined {
    for (const tree of trees) this.#add(tree);
    for (let pages = 0; pages < pagesMax; pages++) {
      const due = this.#due.pop();
      if (due === undefined) return undefined;
      if (!this.#claim(due.number, 1n)) return `page ${due.number} is outside the file or referenced twice`;
      if (!this.#isValidPage(due)) return `page ${due.number} is corrupt`;
    }
    return undefined;
  }

  #add({ root, depth, keyBytes }: Tree): void {
    if (root !== NO_PAGE) this.#due.push({ number: root, level: depth, keyBytes });
  }

  /** Marks pages as used. Returns false if they are already used or out of range. */
  #claim(number: bigint, count: bigint): boolean {
    if (number < 2n || count < 1n || number + count - 1n > BigInt(this.lastPage)) return false;
    for (let at = Number(number); at < Number(number + count); at++) {
      if (this.#seen[at] === 1) return false;
      this.#seen[at] = 1;
    }
    return true;
  }

  #isValidPage(due: Due): boolean {
    const { number, level } = due;
    const page = this.readPage(Number(number));
    if (page === undefined || page.readBigUInt64LE(0) !== number) return false;
    if (level < 1 || level > DEPTH_MAX) return false;
    if (page.readUInt16LE(18) !== (level === 1 ? FLAG_LEAF : FLAG_BRANCH)) return false;
    // Both bounds are relative to the end of the header, like node offsets.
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

  /** Checks an overflow run, in which only the first page has a header. */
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

/** Decodes a tree descriptor from a meta page or from a leaf of the main tree. */
export function treeAt(bytes: Buffer, at: number): Tree {
  return { depth: bytes.readUInt16LE(at + 6), root: bytes.readBigUInt64LE(at + 40) };
}
