/** The instances of the WebAssembly module. Each thread has up to two, and their memory is scratch space. */
import { KERNEL_MODULE } from './gen/kernel-module.ts';

/** The exports of cpp/kernel.cc, which documents the arguments. Pointers are byte offsets. */
type Functions = Readonly<
  Record<
    | 'valuesAddress'
    | 'presentAddress'
    | 'totalsAddress'
    | 'addChunk'
    | 'addRows'
    | 'finishTimes'
    | 'readPart'
    | 'condensePart'
    | 'condenseValues'
    | 'setWindow'
    | 'evaluate'
    | 'rank'
    | 'writePoints',
    (...args: number[]) => number
  >
>;

interface Exports extends Functions {
  readonly memory: { readonly buffer: ArrayBuffer; grow(pages: number): number };
  readonly __heap_base: { readonly value: number };
}

/** The part of the global that is used here. Its types come only with the DOM library. */
declare const WebAssembly: {
  Module: new (bytes: Uint8Array) => object;
  Instance: new (module: object) => { readonly exports: Exports };
};

const PAGE_BYTES = 65_536;
/** WebAssembly memory cannot shrink, so a larger instance is replaced by the next small request. */
const RETAINED_BYTES_MAX = 32 * 1024 * 1024;
/** Pointers stay positive 32-bit integers. */
const HEAP_BYTES_MAX = 2 ** 31 - 2 ** 24;

let compiled: object | undefined;
let current: Kernel | undefined;
let borrowed: Kernel | undefined;

export class Kernel {
  readonly call: Functions;
  /** The address of the caller's space: a multiple of 16. */
  readonly heap: number;
  /** Where a range function leaves its results, in `doubles` and in `bytes`. */
  readonly valuesCell: number;
  readonly presentByte: number;
  /** The object whose data the heap holds. */
  owner: object | undefined;
  bytes!: Uint8Array;
  integers!: Int32Array;
  doubles!: Float64Array;
  readonly #memory: Exports['memory'];
  /** Growth of the memory empties it. */
  #totals: Float64Array = new Float64Array(0);

  private constructor() {
    compiled ??= new WebAssembly.Module(Uint8Array.from(atob(KERNEL_MODULE), (char) => char.charCodeAt(0)));
    const { exports } = new WebAssembly.Instance(compiled);
    this.call = exports;
    this.#memory = exports.memory;
    this.heap = Math.ceil(exports['__heap_base'].value / 16) * 16;
    this.valuesCell = exports.valuesAddress() / 8;
    this.presentByte = exports.presentAddress();
    this.#grow(0);
  }

  /** Gives `owner` a heap of `size` bytes. The previous owner's data is lost. */
  static acquire(owner: object | undefined, size: number): Kernel {
    if (current !== undefined) current.owner = undefined;
    current = Kernel.#withHeap(current, size);
    current.owner = owner;
    return current;
  }

  /** Returns a heap of `size` bytes for one call. It displaces no owner's data. */
  static borrow(size: number): Kernel {
    borrowed = Kernel.#withHeap(borrowed, size);
    return borrowed;
  }

  static #withHeap(known: Kernel | undefined, size: number): Kernel {
    if (size > HEAP_BYTES_MAX)
      throw new RangeError(`the kernels need ${size} bytes of memory, and the limit is ${HEAP_BYTES_MAX}`);
    const isTooLarge = (known?.bytes.length ?? 0) > RETAINED_BYTES_MAX && size < RETAINED_BYTES_MAX / 8;
    const kernel = known === undefined || isTooLarge ? new Kernel() : known;
    const missing = kernel.heap + size - kernel.bytes.length;
    if (missing > 0) kernel.#grow(Math.ceil(missing / PAGE_BYTES));
    return kernel;
  }

  /** A view of the totals to which a range function adds its results. */
  totalsOf(cells: number): Float64Array {
    if (this.#totals.length !== cells)
      this.#totals = new Float64Array(this.doubles.buffer, this.call.totalsAddress(), cells);
    return this.#totals;
  }

  #grow(pages: number): void {
    this.#memory.grow(pages);
    const { buffer } = this.#memory;
    this.bytes = new Uint8Array(buffer);
    this.integers = new Int32Array(buffer);
    this.doubles = new Float64Array(buffer);
  }
}
