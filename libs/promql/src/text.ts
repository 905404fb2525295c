/** Numbers, durations and strings in the notation of Prometheus. */
import { UNITS } from '@ringwatch/kernel';

export { parseDuration } from '@ringwatch/kernel';

const FLOAT = /^[+-]?(?:\d+(?:\.\d*)?|\.\d+)(?:e[+-]?\d+)?$/i;
const SURROGATE = /[\ud800-\udfff]/;
const ESCAPES: Readonly<Record<string, string>> = {
  '\u0007': 'a',
  '\b': 'b',
  '\f': 'f',
  '\n': 'n',
  '\r': 'r',
  '\t': 't',
  '\v': 'v',
  '\\': '\\',
  '"': '"',
};
/** A byte that is not valid UTF-8 is kept in a string as the lone surrogate at this offset. */
export const RAW_BYTE = 0xdc00;

export function formatDuration(durationMs: number): string {
  let [left, text] = [Math.round(Math.abs(durationMs)), ''];
  for (const [unit, unitMs] of Object.entries(UNITS)) {
    // 90d reads better than 12w6d.
    if (left < unitMs || (unitMs > UNITS.d && left % unitMs !== 0)) continue;
    text += `${Math.floor(left / unitMs)}${unit}`;
    left %= unitMs;
  }
  return text === '' ? '0s' : `${durationMs < 0 ? '-' : ''}${text}`;
}

/** Parses a decimal number, `Inf` or `NaN`. @returns undefined for any other text. */
export function parseSampleValue(text: string): number | undefined {
  if (FLOAT.test(text)) return Number(text);
  if (/^[+-]?inf(inity)?$/i.test(text)) return text.startsWith('-') ? -Infinity : Infinity;
  return /^nan$/i.test(text) ? Number.NaN : undefined;
}

/** Formats a value as the HTTP API does. */
export function formatSampleValue(value: number): string {
  const size = Math.abs(value);
  if (size >= 1e-6 && size < Infinity) return String(value);
  if (size === Infinity) return value > 0 ? '+Inf' : '-Inf';
  return Object.is(value, -0) ? '-0' : String(value).replace(/e-(\d)$/, 'e-0$1');
}

/** Formats a value without an exponent. */
export function formatDecimal(value: number): string {
  const [, sign, whole, fraction = '', exponent] =
    /^(-?)(\d)(?:\.(\d+))?e([+-]\d+)$/.exec(String(value)) ?? [];
  if (exponent === undefined) return formatSampleValue(value);
  const [digits, power] = [`${whole}${fraction}`, Number(exponent)];
  return `${sign}${power < 0 ? `0.${'0'.repeat(-power - 1)}${digits}` : digits.padEnd(power + 1, '0')}`;
}

/** Writes a string literal. */
export function quote(text: string): string {
  const escaped = text.replaceAll(/["\\\p{Cc}\p{Cs}]/gu, (character) => {
    const code = character.charCodeAt(0);
    const hex = (code >= RAW_BYTE ? code - RAW_BYTE : code).toString(16);
    const isByte = code < 0x80 || code >= RAW_BYTE;
    return `\\${ESCAPES[character] ?? (isByte ? `x${hex.padStart(2, '0')}` : `u${hex.padStart(4, '0')}`)}`;
  });
  return `"${escaped}"`;
}

/** Writes a label name, in quotes if it needs them. */
export function quoteName(name: string): string {
  return /^[a-zA-Z_]\w*$/.test(name) ? name : quote(name);
}

/** Orders strings by code point, which is the order of their UTF-8 bytes. */
export function compareText(a: string, b: string): number {
  let at = 0;
  while (at < a.length && a.charCodeAt(at) === b.charCodeAt(at)) at++;
  return (a.codePointAt(at) ?? -1) - (b.codePointAt(at) ?? -1);
}

/** Sorts in place, in the order of {@link compareText}. */
export function sortTexts(texts: string[]): string[] {
  return texts.some((text) => SURROGATE.test(text)) ? texts.sort(compareText) : texts.sort();
}

/** Returns a key whose UTF-16 order is the code point order of the text. */
export function codePointKey(text: string): string {
  // Surrogates precede U+E000 to U+FFFF in UTF-16, so the two ranges change places.
  return text.replaceAll(/[\ud800-\uffff]/g, (unit) =>
    String.fromCharCode(unit.charCodeAt(0) + (SURROGATE.test(unit) ? 0x2000 : -0x800)),
  );
}
