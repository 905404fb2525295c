/** The two halves of the NaN that marks a series as stale. */
const STALE_HIGH = 0x7ff00000;
const STALE_LOW = 2;

/** Whether the double at an offset is the staleness marker. JavaScript does not preserve a NaN's payload. */
export function isStaleAt(view: DataView, at: number): boolean {
  return view.getInt32(at, true) === STALE_LOW && view.getInt32(at + 4, true) === STALE_HIGH;
}
