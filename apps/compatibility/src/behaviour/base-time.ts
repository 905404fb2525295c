/** The calls write and read data shortly after a base time, and their records are relative to it. */
const WINDOW_SECONDS = 600;

/** The start of the previous window, in Unix seconds. */
export const BASE_SECONDS = (Math.floor(Date.now() / 1_000 / WINDOW_SECONDS) - 1) * WINDOW_SECONDS;
export const END_SECONDS = BASE_SECONDS + 120;

/** Replaces Unix seconds near the base time with an offset, such as `T+60`. */
export function toRelativeTimes(text: string): string {
  return text.replace(/\b\d{10}\b/g, (digits) => {
    const offset = Number(digits) - BASE_SECONDS;
    if (Math.abs(offset) >= WINDOW_SECONDS) return digits;
    return offset < 0 ? `T${offset}` : `T+${offset}`;
  });
}
