import type { AlertLabels } from '../rule.ts';

/** The FNV prime is 2^40 plus this number. */
const PRIME_LOW = 0x1b3;
const SEPARATOR = 0xff;

/** Alertmanager's fingerprint: 64-bit FNV-1a of the sorted names and values, each followed by 0xff. */
export function fingerprintOf(labels: AlertLabels): string {
  let high = 0xcbf29ce4;
  let low = 0x84222325;
  const addByte = (byte: number): void => {
    const mixed = (low ^ byte) >>> 0;
    const product = mixed * PRIME_LOW;
    high = (Math.imul(high, PRIME_LOW) + (mixed << 8) + Math.floor(product / 2 ** 32)) >>> 0;
    low = product >>> 0;
  };
  for (const text of sortedPairs(labels).flat()) {
    for (const byte of Buffer.from(text)) addByte(byte);
    addByte(SEPARATOR);
  }
  return formatWord(high) + formatWord(low);
}

export function sortedPairs(labels: AlertLabels): [string, string][] {
  return Object.entries(labels).sort(([a], [b]) => (a < b ? -1 : 1));
}

function formatWord(word: number): string {
  return word.toString(16).padStart(8, '0');
}
