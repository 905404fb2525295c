/** Helpers for text that must be safe to print on one line of a terminal, a log or an error message. */

/**
 * Matches characters that terminals and log readers interpret instead of displaying: C0 and C1 controls, DEL,
 * and the separators U+2028 and U+2029, which JavaScript and many log readers treat as line breaks.
 */
function isControl(c: number): boolean {
  return c < 0x20 || (c >= 0x7f && c < 0xa0) || c === 0x2028 || c === 0x2029;
}

/** Returns true if `text` contains a control character or a line break. */
export function hasControls(text: string): boolean {
  for (let i = 0; i < text.length; i++) if (isControl(text.charCodeAt(i))) return true;
  return false;
}

export function removeControls(text: string): string {
  return text.replaceAll(/[\p{Cc}\u2028\u2029]/gu, '');
}

/** Quotes `text` for an error message: truncated to `charsMax`, with control characters escaped. */
export function preview(text: string, charsMax = 80): string {
  const shown = JSON.stringify(text.length > charsMax ? `${text.slice(0, charsMax)}…` : text);
  if (!hasControls(shown)) return shown;
  return Array.from(shown, (char) => {
    const c = char.charCodeAt(0);
    return isControl(c) ? `\\u${c.toString(16).padStart(4, '0')}` : char;
  }).join('');
}
