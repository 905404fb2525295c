/**
 * Makes host names safe to display. A name may contain invisible characters (outer spaces, zero-width
 * characters) or bidirectional overrides, which would make it look blank or like another host's name.
 */

/**
 * Matches control and format characters, invisible letters, and all spaces except U+0020. Joiners and tag
 * characters after a non-ASCII character are exempt, because they belong to a script, emoji or flag.
 */
const INVISIBLE =
  /(?!(?<=[^\0-~])(?:\u200c|\u200d|[\u{e0020}-\u{e007f}]))[\p{Cc}\p{Cf}\u115f\u1160\u3164]|(?! )\p{Z}/gu;
/** Spaces that a browser would collapse. */
const LOST_SPACES = /^ +| +$| {2,}/g;
const PLAIN = /^[!-~]+$/;

let segmenter: Intl.Segmenter | undefined;

/** Replaces invisible characters in `name` with visible signs: `⟨U+00A0⟩`, and `␣` for a space. */
export function shownName(name: string): string {
  if (PLAIN.test(name)) return name;
  return name
    .replace(
      INVISIBLE,
      (char) => `⟨U+${(char.codePointAt(0) ?? 0).toString(16).toUpperCase().padStart(4, '0')}⟩`,
    )
    .replace(LOST_SPACES, (spaces) => '␣'.repeat(spaces.length));
}

/** Splits `text` into grapheme clusters, such as a flag or a letter with its accents. */
export function charactersOf(text: string): readonly string[] {
  if (PLAIN.test(text)) return Array.from(text);
  segmenter ??= new Intl.Segmenter('en', { granularity: 'grapheme' });
  return Array.from(segmenter.segment(text), ({ segment }) => segment);
}

/** Like {@link shownName}, for a title or a legend, in which white space has no meaning. */
export function shownText(text: string): string {
  return shownName(
    text
      .replaceAll(/\s+/g, ' ')
      .replaceAll(/\p{Variation_Selector}/gu, '')
      .trim(),
  );
}
