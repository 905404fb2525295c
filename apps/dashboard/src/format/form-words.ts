/** Rewrites a schema's error, such as `forMs: Too big: expected number …`, in the words of a form. */

/** The title of a form's field, by the name of a document's field. */
export type FieldTitles = Readonly<Record<string, string>>;

const PATH = /(?<=^|[:;] )([\w.]+): /g;
const PHRASES: readonly (readonly [RegExp, string])[] = [
  [/Too big: expected \w+ to (?:be|have) <=/g, 'enter at most '],
  [/Too small: expected \w+ to (?:be|have) >=/g, 'enter at least '],
  [/Invalid key in record/g, 'a key must have 1 to 128 characters on one line'],
];

export function toFormWords(detail: string, titles: FieldTitles): string {
  const titled = detail.replaceAll(PATH, (whole, path: string) => {
    const parts = path.split('.');
    const words = parts.flatMap((name, i) => {
      if (!Object.hasOwn(titles, name)) return [];
      const position = Number(parts[i + 1]) + 1;
      return Number.isInteger(position) ? `${titles[name]} ${position}` : (titles[name] ?? '');
    });
    return words.length === 0 ? whole : `${words.join(', ')}: `;
  });
  return PHRASES.reduce((text, [phrase, words]) => text.replaceAll(phrase, words), titled);
}
